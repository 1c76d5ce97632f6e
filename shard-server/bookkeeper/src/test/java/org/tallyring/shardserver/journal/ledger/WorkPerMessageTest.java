package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.grpc.stub.BlockingClientCall;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.proto.BookieClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;
import org.tallyring.shardserver.shard.ShardHealth;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/** Counts the work of a real shard and bookie for one load, which must not grow with the ranges. */
@Tag(Tier.EXTENDED)
final class WorkPerMessageTest {

  private static final int MESSAGES = 300;
  private static final int KEYS = 48;

  /** Checkpoints and timers add a little work that no message causes. */
  private static final int SLACK = MESSAGES / 2;

  private record Work(long responses, long bookieWrites, long loopWakeUps) {}

  private final AtomicLong bookieWrites = new AtomicLong();
  private long responses;

  @Test
  @SuppressWarnings("try") // An interrupted close fails the test.
  void responsesBookieWritesAndWakeUpsDoNotGrowWithTheRanges(@TempDir Path directory)
      throws Exception {
    try (LocalBookies bookies = new LocalBookies(directory)) {
      bookies.startBookie("bookie");
      Work few = measure(bookies, 8);
      Work many = measure(bookies, 64);

      assertThat(few.bookieWrites).isBetween((long) MESSAGES, (long) MESSAGES + SLACK);
      assertThat(many.bookieWrites).isLessThan(few.bookieWrites + SLACK);
      assertThat(many.responses).isLessThan(few.responses + SLACK);
      assertThat(many.loopWakeUps).isLessThan(few.loopWakeUps + SLACK);
    }
  }

  private Work measure(LocalBookies bookies, int ranges) throws Exception {
    String id = "counted-" + ranges;
    JournalSettings settings = bookies.settings().withSingleMachine(true).withRollBytes(64 << 20);
    InMemoryCluster cluster = new InMemoryCluster();
    try (Coordination coordination = cluster.connect(ranges);
        BookKeeperJournals journals =
            BookKeeperJournals.connect(
                settings, coordination.ranges(), ShardClock.system(), this::counting);
        ShardServer shard =
            ShardServer.start(
                new ShardServerSettings(
                    "test",
                    id,
                    "127.0.0.1",
                    0,
                    1,
                    "",
                    2,
                    RangeSettings.DEFAULT,
                    1,
                    Duration.ZERO,
                    ranges),
                coordination,
                journals,
                journals.archive(),
                ShardClock.system(),
                new SimpleMeterRegistry());
        ShardChannels channels = new ShardChannels()) {
      await().until(() -> shard.health() == ShardHealth.SERVING);
      var call =
          CounterServiceGrpc.newBlockingV2Stub(channels.channel("127.0.0.1:" + shard.port()))
              .recordStream();
      List<RecordStreamRequest> batches = batches(new RangeTable(ranges));
      await()
          .until(() -> {
            send(call, batches);
            return batches.stream()
                .allMatch(each ->
                    cluster
                        .ranges()
                        .record(each.getBatch().getRangeId())
                        .getSharedLedger()
                        .getInUse());
          });

      responses = 0;
      bookieWrites.set(0);
      long wakeUps = loopWakeUps(id);
      for (int i = 0; i < MESSAGES; i++) {
        send(call, batches);
      }
      call.halfClose();
      return new Work(responses, bookieWrites.get(), loopWakeUps(id) - wakeUps);
    }
  }

  private BookieClient counting(BookieClient delegate) {
    return Reflection.newProxy(
        BookieClient.class,
        (proxy, method, arguments) -> {
          bookieWrites.addAndGet(method.getName().equals("addEntry") ? 1 : 0);
          return method.invoke(delegate, arguments);
        });
  }

  private static long loopWakeUps(String shard) {
    return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .filter(thread -> thread.getThreadName().startsWith(shard + "-loop-"))
        .mapToLong(thread -> thread.getWaitedCount())
        .reduce(Long::sum)
        .orElseThrow();
  }

  private static List<RecordStreamRequest> batches(RangeTable table) {
    Map<Integer, RecordBatch.Builder> byRange = new TreeMap<>();
    for (int i = 0; i < KEYS; i++) {
      ByteString key = ByteString.copyFromUtf8("key-" + i);
      RecordBatch.Builder batch =
          byRange.computeIfAbsent(
              table.rangeOf(new KeyHash("default").hash(key.toByteArray())),
              range ->
                  RecordBatch.newBuilder()
                      .setNamespace("default")
                      .setRangeId(range)
                      .addMetrics("clicks"));
      batch.setKeys(batch.getKeys().concat(key)).addKeyLengths(key.size());
    }
    return byRange.values().stream()
        .map(batch -> RecordStreamRequest.newBuilder().setBatch(batch).build())
        .toList();
  }

  private void send(
      BlockingClientCall<RecordStreamRequest, RecordStreamResponse> call,
      List<RecordStreamRequest> batches)
      throws Exception {
    call.write(
        batches.get(0).toBuilder().addAllTogether(batches.subList(1, batches.size())).build());
    for (int missing = batches.size(); missing > 0; responses++) {
      RecordStreamResponse response = call.read();
      assertThat(response.getError().getMessage()).isEmpty();
      missing -= 1 + response.getTogetherCount();
    }
  }
}
