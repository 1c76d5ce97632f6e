package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.client.recording.MetricCatalog;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.RecordingSettings;
import org.tallyring.client.recording.Row;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.transport.thread.TimerThread;

/**
 * Tests writes and counts whose owner the client cannot reach, in virtual time. Shard n owns range
 * n, and shard 0 is the only seed.
 */
final class UnreachableShardTest {

  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final int STEP_MILLIS = 10;

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(4, 4, loop).start();
  private final ShardChannels channels = cluster.channels();
  private final Random random = new Random(1);
  private final TopologyFeed feed =
      new TopologyFeed(List.of(cluster.address(0)), channels, loop, random);
  @AutoClose private final TimerThread timer = new TimerThread("timer");
  private final Reader reader =
      new Reader("shop", DEADLINE, feed, channels, loop, timer, loop, random);
  private final Recorder recorder =
      new Recorder(
          new RecordingSettings("shop", DEADLINE, 1 << 20, Duration.ZERO, (failure, count) -> {}),
          feed,
          new MetricCatalog(reader::lookUpNamespace, loop),
          channels,
          loop,
          loop,
          random);
  private long writes;

  @BeforeEach
  void start() {
    cluster.forwardBatches();
    feed.start();
    loop.runAll();
  }

  @AfterEach
  void close() {
    feed.close();
    loop.runAll();
    channels.close();
    cluster.close();
  }

  @Test
  void writesLeaveASilentOwnerAndCountOnceAndInOrder() {
    longestWait(1, () -> write(1));
    cluster.blackHole(1);

    assertThat(longestWait(2, () -> write(1))).isLessThanOrEqualTo(1_500);
    assertThat(longestWait(60, () -> write(1))).isLessThanOrEqualTo(STEP_MILLIS);

    // The first attempts arrive only now.
    cluster.heal(1);
    longestWait(10, () -> write(1));
    assertEveryWriteCountedOnceInOrder();
  }

  @Test
  void writesReturnToTheOwnerWithoutARetryOrAPause() {
    longestWait(1, () -> write(1));
    cluster.blackHole(1);
    longestWait(3, () -> write(1));
    cluster.heal(1);
    long retries = recorder.repeatedBatches();
    // Some batches are always in flight.
    cluster.delays(() -> Duration.ofMillis(150));

    assertThat(longestWait(9, () -> write(1))).isLessThanOrEqualTo(350);

    assertThat(recorder.repeatedBatches()).isEqualTo(retries);
    assertThat(receiversOf(() -> write(1))).containsOnly(1);
    assertThat(recorder.streams()).isOne();
    assertEveryWriteCountedOnceInOrder();
  }

  @Test
  void aFlappingLinkDelaysWritesOnlyOnce() {
    longestWait(1, () -> write(1));
    cluster.blackHole(1);
    longestWait(3, () -> write(1));

    for (int flap = 0; flap < 5; flap++) {
      cluster.heal(1);
      assertThat(longestWait(3, () -> write(1))).isLessThanOrEqualTo(STEP_MILLIS);
      cluster.blackHole(1);
      assertThat(longestWait(3, () -> write(1))).isLessThanOrEqualTo(STEP_MILLIS);
    }
  }

  @Test
  void writesLeaveASilentRelay() {
    longestWait(1, () -> write(1));
    cluster.blackHole(1);
    longestWait(3, () -> write(1));
    cluster.blackHole(receiversOf(() -> write(1)).get(0));

    assertThat(longestWait(3, () -> write(1))).isLessThanOrEqualTo(1_500);
    assertEveryWriteCountedOnceInOrder();
  }

  @Test
  void aRangeThatMovesToItsRelayDoesNotWaitForTheFormerOwner() {
    cluster.blackHole(1);
    longestWait(3, () -> write(1));
    int relay = receiversOf(() -> write(1)).get(0);
    cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<?> forwarded = write(1);
    loop.advance(Duration.ofSeconds(1));
    cluster.faults(request -> Fault.NONE);

    cluster.move(1, relay);
    loop.runAll();

    assertThat(forwarded).isCompleted();
    assertEveryWriteCountedOnceInOrder();
  }

  @Test
  void aSlowOwnerKeepsItsWrites() {
    cluster.delays(() -> Duration.ofSeconds(4));

    assertThat(receiversOf(() -> write(1))).containsOnly(1);
    assertThat(recorder.repeatedBatches()).isZero();
  }

  @Test
  void callsWorkAtOnceIfAllPortsButTheSeedAreClosed() {
    IntStream.of(1, 2, 3).forEach(cluster::refuse);

    assertThat(longestWait(1, () -> write(1))).isLessThanOrEqualTo(100);
    assertThat(longestWait(1, () -> write(2))).isLessThanOrEqualTo(STEP_MILLIS);
    assertThat(longestWait(20, () -> count(3))).isLessThanOrEqualTo(STEP_MILLIS);
  }

  @Test
  void onlyTheFirstWriteWaitsIfAllPortsButTheSeedAreSilent() {
    IntStream.of(1, 2, 3).forEach(cluster::blackHole);

    assertThat(longestWait(2, () -> write(1))).isLessThanOrEqualTo(600);
    assertThat(longestWait(1, () -> write(2))).isLessThanOrEqualTo(STEP_MILLIS);
    assertThat(longestWait(20, () -> count(3))).isLessThanOrEqualTo(STEP_MILLIS);
  }

  @Test
  void aCountDoesNotWaitForEachSilentShardInTurn() {
    IntStream.of(0, 1, 2).forEach(cluster::blackHole);

    assertThat(longestWait(1, () -> count(0))).isLessThanOrEqualTo(2_000);
    assertThat(receiversOf(() -> count(0))).containsOnly(3);
  }

  @Test
  void theTopologyResumesFromTheSeedWithoutWaitingForSilentShards() {
    IntStream.of(0, 1, 2, 3).forEach(cluster::blackHole);
    try (TopologyFeed other =
        new TopologyFeed(List.of(cluster.startAggregator()), channels, loop, random)) {
      other.start();
      loop.runAll();
      other.servers().forEach(other.reachability()::probe);
      loop.advance(Duration.ofSeconds(4));

      other.resubscribe();
      loop.advance(Duration.ofSeconds(1));
      cluster.move(1, 2);
      loop.runAll();

      assertThat(other.current()).extracting(ClusterTopology::message).isEqualTo(cluster.message());
    }
  }

  private CompletableFuture<?> write(int range) {
    return recorder.recordAsync(
        Row.of("clicks", keyIn(range).getBytes(StandardCharsets.UTF_8)).withDelta(++writes));
  }

  private CompletableFuture<?> count(int range) {
    return reader.sendAsync(
        new CountRequests("shop")
            .counts("clicks", List.of(keyIn(range)), WindowSelection.allTime()),
        DEADLINE);
  }

  private String keyIn(int range) {
    return IntStream.range(0, 100)
        .mapToObj(i -> "key-" + i)
        .filter(key -> cluster.rangeOf(key) == range)
        .findFirst()
        .orElseThrow();
  }

  /** Makes ten calls per second, waits for them, and returns the longest wait in milliseconds. */
  private long longestWait(int seconds, Supplier<CompletableFuture<?>> call) {
    List<CompletableFuture<Long>> waits = new ArrayList<>();
    for (int i = 0; i < 10 * seconds; i++) {
      long start = loop.nanoTime();
      waits.add(call.get().thenApply(result -> (loop.nanoTime() - start) / 1_000_000));
      loop.advance(Duration.ofMillis(100));
    }
    while (!waits.stream().allMatch(CompletableFuture::isDone)) {
      loop.advance(Duration.ofMillis(STEP_MILLIS));
    }
    return waits.stream().mapToLong(CompletableFuture::join).max().orElseThrow();
  }

  private List<Integer> receiversOf(Supplier<CompletableFuture<?>> call) {
    cluster.takeReceivers();
    longestWait(1, call);
    return cluster.takeReceivers();
  }

  private void assertEveryWriteCountedOnceInOrder() {
    assertThat(cluster.rows().stream().map(FakeLedger.Row::delta))
        .containsExactlyElementsOf(LongStream.rangeClosed(1, writes).boxed().toList());
  }
}
