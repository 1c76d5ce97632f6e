package org.tallyring.systemtests.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.MoreExecutors;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.Topology;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/** Increments one key in each range of a shard every 50 ms, through the client library. */
public final class WriteProbes implements AutoCloseable {

  private static final String METRIC = "clicks";
  private static final Duration PERIOD = Duration.ofMillis(50);

  private final TallyringClient client;
  private final List<String> keys;
  private final List<CompletableFuture<?>> rounds = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

  /**
   * Starts writing.
   *
   * @param servers the bootstrap servers
   * @param namespace must have the metric {@code clicks}
   * @param owner the shard whose ranges in {@code topology} are probed
   */
  public WriteProbes(List<String> servers, String namespace, Topology topology, String owner) {
    client = TallyringClient.builder().servers(servers).namespace(namespace).build();
    keys = keysOf(namespace, topology, owner);
    var _ = ticks.scheduleWithFixedDelay(this::write, 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static List<String> keysOf(String namespace, Topology topology, String owner) {
    Set<Integer> wanted = new HashSet<>();
    for (RangeOwnership range : topology.getRangesList()) {
      if (range.getOwner().equals(owner)) {
        wanted.add(range.getRangeId());
      }
    }
    RangeTable table = new RangeTable(topology.getRangeCount());
    KeyHash hash = new KeyHash(namespace);
    List<String> keys = new ArrayList<>();
    for (int i = 0; !wanted.isEmpty(); i++) {
      String key = "probe-" + i;
      if (wanted.remove(table.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))))) {
        keys.add(key);
      }
    }
    return keys;
  }

  private void write() {
    rounds.add(
        CompletableFuture.allOf(
            keys.stream()
                .map(key -> client.recordAsync(Increment.of(METRIC, key)))
                .toArray(CompletableFuture[]::new)));
  }

  /** Waits until every range has acknowledged a new write. */
  public void awaitWrites() {
    int next = rounds.size();
    await("a write to each range").until(() -> rounds.size() > next && rounds.get(next).isDone());
  }

  /** Stops writing, and asserts that every write has succeeded and counts once. */
  public void assertCountedOnce() {
    assertThat(MoreExecutors.shutdownAndAwaitTermination(ticks, Waits.TIMEOUT)).isTrue();
    rounds.forEach(CompletableFuture::join);
    keys.forEach(key -> assertThat(client.count(METRIC, key)).as(key).isEqualTo(rounds.size()));
  }

  @Override
  public void close() {
    ticks.shutdownNow();
    client.close();
  }
}
