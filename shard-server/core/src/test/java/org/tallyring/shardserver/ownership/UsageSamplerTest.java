package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

final class UsageSamplerTest {

  private static final String SHARD = "shard-1";
  private static final RangeTable TABLE = new RangeTable(2);

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final Environment environment =
      new SystemEnvironment(
          ShardClock.trusting(() -> Instant.ofEpochMilli(RangeHarness.NOON)),
          StateMemory.ofProcess(),
          _ -> {});
  private final ManualScheduler scheduler = new ManualScheduler.Direct();
  private final ShardMeters meters = new ShardMeters(new SimpleMeterRegistry(), SHARD);

  @Test
  void aWriteWaitsForTheSampleOfOneRangeAtMost() {
    try (RangeLoops loops = new RangeLoops("test", 1, environment)) {
      new UsageSampler(rangesWithOneHitEach(loops), meters, 0, scheduler).start();
      CompletableFuture<Void> queued = new CompletableFuture<>();
      loops.loopOf(0).execute(queued::join);

      scheduler.take().task().run();
      var sampledBeforeTheNextTask =
          CompletableFuture.supplyAsync(
              () -> Scraped.values(meters, "tallyring.metric.hits"), loops.loopOf(0));
      queued.complete(null);

      assertThat(sampledBeforeTheNextTask.join()).containsExactly(1.0);
      scheduler.take();
      assertThat(Scraped.values(meters, "tallyring.metric.hits")).containsExactly(2.0);
    }
  }

  private ShardRanges rangesWithOneHitEach(RangeLoops loops) {
    ShardRanges ranges =
        new ShardRanges(
            new ShardContext(
                SHARD,
                TABLE,
                RangeSettings.DEFAULT,
                environment,
                meters,
                RangeHarness.timelessLeases(store)),
            new InMemoryJournals(store),
            new FakeHandOffRequests(),
            new FakeNamespaceStore(),
            loops,
            scheduler);
    ranges.reconcile(
        ClusterView.of(
            ClusterConfig.newBuilder().setRangeCount(2).build(),
            new TreeMap<>(),
            List.of(),
            new Versioned<>(
                0, AssignmentTarget.newBuilder().addOwners(SHARD).addOwners(SHARD).build()),
            List.of(store.record(0), store.record(1)),
            new TreeMap<>(Map.of("shop", RangeHarness.NAMESPACE))));
    ranges.all().forEach(UsageSamplerTest::record);
    return ranges;
  }

  private static void record(RangeHandle range) {
    KeyHash hash = new KeyHash("shop");
    String key =
        IntStream.range(0, 100)
            .mapToObj(i -> "key-" + i)
            .filter(each ->
                TABLE.rangeOf(hash.hash(each.getBytes(StandardCharsets.UTF_8))) == range.rangeId())
            .findFirst()
            .orElseThrow();
    await().until(() -> range.state() == RangeState.SERVING);
    CompletableFuture<RecordStreamResponse> response = new CompletableFuture<>();
    range.submit(
        new Submission(
            RangeHarness.session(0),
            ReceivedBatch.of(
                RangeHarness.batch(0, key).toBuilder().setRangeId(range.rangeId()).build()),
            RangeHarness.NAMESPACE,
            response::complete));
    assertThat(response.join().getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
  }
}
