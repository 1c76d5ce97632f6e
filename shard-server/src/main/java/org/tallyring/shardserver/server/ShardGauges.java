package org.tallyring.shardserver.server;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Task;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.failure.LinkFaults;
import org.tallyring.shardserver.grpc.ShardEndpoint;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.shard.Shard;

/** Registers the shard-level metrics. Ranges register their own. */
final class ShardGauges {

  private ShardGauges() {}

  static void register(
      MeterRegistry registry,
      String shardId,
      String zone,
      Shard shard,
      ShardEndpoint endpoint,
      ShardClock clock) {
    Tags tags = Tags.of("shard", shardId);
    FunctionCounter.builder("tallyring.received.bytes", endpoint, ShardEndpoint::receivedBytes)
        .description("Bytes of messages received over the network")
        .tags(tags)
        .register(registry);
    gauge(
        registry,
        tags,
        shard,
        "tallyring.coordination.connected",
        "1 while the shard has a live session with ZooKeeper",
        s -> s.isConnected() ? 1 : 0);
    gauge(
        registry,
        tags,
        shard,
        "tallyring.degraded.ranges",
        "Ranges on this shard whose new entries are under-replicated",
        Shard::degradedRanges);
    gauge(
        registry,
        tags,
        shard,
        "tallyring.under.replicated.ledgers",
        "Stored ledgers in the cluster that have too few replicas on running bookies",
        s -> counted(s, StoredReplicas::getUnderReplicatedLedgers));
    gauge(
        registry,
        tags,
        shard,
        "tallyring.replication.pending.bytes",
        "Bytes that remain to be copied, to add replicas to stored data or spread them over zones",
        s -> counted(s, StoredReplicas::getPendingBytes));
    gauge(
        registry,
        tags.and("zone", zone),
        shard,
        "tallyring.shard.zone",
        "1 for the shard's failure zone",
        s -> 1);
    for (Task task : List.of(Task.TASK_BACKUP, Task.TASK_VERIFY)) {
      gauge(
          registry,
          tags.and("task", task.name().substring("TASK_".length()).toLowerCase(Locale.ROOT)),
          shard,
          "tallyring.task.success.age.seconds",
          "Time since a backup or a verification last succeeded; NaN if none has",
          s ->
              secondsSince(
                  s.view().maintenance().getLastMillisOrDefault(task.getNumber(), 0), clock));
    }
    gauge(
        registry,
        tags,
        shard,
        "tallyring.unserved.ranges",
        "Ranges in the cluster that accept no writes, as seen by this shard",
        Shard::unservedRanges);
    gauge(
        registry,
        tags,
        shard,
        "tallyring.suspected.shards",
        "Shards that have a ZooKeeper session but count as failed, as seen by this shard",
        s -> s.view().suspected().size());
    gauge(
        registry,
        tags,
        shard,
        "tallyring.broken.links",
        "Broken or unreliable links between running shards, as seen by this shard",
        s -> new LinkFaults(s.view()).brokenLinks().size());
    gauge(
        registry,
        tags,
        shard,
        "tallyring.probation.shards",
        "Live shards that get no ranges because they failed recently, as seen by this shard",
        s -> s.controller().onProbation().size());
    gauge(
        registry,
        tags,
        shard,
        "tallyring.archive.lag.seconds",
        "Age of the oldest increments that an event archive lacks; 0 without an archive",
        s -> ofHolds(s, (range, hold) -> secondsSince(hold.getSinceMillis(), clock)));
    gauge(
        registry,
        tags,
        shard,
        "tallyring.archive.retention.used.ratio",
        "Lag of an event archive relative to the journal that is retained for it",
        s -> ofHolds(s, (range, hold) -> JournalHolds.used(range, hold, clock.millis())));
    TimeGauge.builder(
            "tallyring.clock.error", clock, TimeUnit.MILLISECONDS, ShardClock::errorMillis)
        .description("Clock skew relative to the other shards; positive when ahead")
        .tags(tags)
        .register(registry);
    // Per process, without a shard label: a sum over shards would otherwise count them twice.
    if (registry.find("tallyring.state.memory.used").gauge() == null) {
      memory(registry);
    }
  }

  private static void gauge(
      MeterRegistry registry,
      Tags tags,
      Shard shard,
      String name,
      String description,
      ToDoubleFunction<Shard> value) {
    Gauge.builder(name, shard, value).description(description).tags(tags).register(registry);
  }

  private static void memory(MeterRegistry registry) {
    StateMemory memory = StateMemory.ofProcess();
    Gauge.builder("tallyring.state.memory.used", memory, StateMemory::usedBytes)
        .baseUnit("bytes")
        .description("Heap used by or reserved for counts in this process")
        .register(registry);
    Gauge.builder("tallyring.state.memory.limit", memory, StateMemory::limitBytes)
        .baseUnit("bytes")
        .description("Heap use by counts at which new keys are rejected")
        .register(registry);
  }

  /** A total of the replica count; NaN instead of a 0 that no count confirms. */
  private static double counted(Shard shard, ToDoubleFunction<StoredReplicas> total) {
    StoredReplicas replicas = shard.view().storedReplicas();
    double value = total.applyAsDouble(replicas);
    return value == 0 && replicas.getByRangeCount() == 0 ? Double.NaN : value;
  }

  private static double secondsSince(long millis, InstantSource clock) {
    return millis == 0 ? Double.NaN : Math.max(0, clock.millis() - millis) / 1_000.0;
  }

  private static double ofHolds(Shard shard, ToDoubleBiFunction<RangeRecord, JournalHold> value) {
    return shard.view().ranges().stream()
        .flatMapToDouble(range ->
            range.getHoldsMap().values().stream()
                .mapToDouble(hold -> value.applyAsDouble(range, hold)))
        .max()
        .orElse(0);
  }
}
