package org.tallyring.shardserver.admin;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceUsage;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.StateUsage;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.DiskShares;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.shardserver.read.ShardFanOut;
import org.tallyring.transport.call.FanOut;

/** Measures this shard's part of a usage report. Blocks. */
public final class LocalUsage {

  private final String shardId;
  private final ShardRanges held;
  private final Quotas quotas;
  private final ShardMeters meters;
  private final ShardFanOut fanOut;

  public LocalUsage(String shardId, ShardRanges held, ShardMeters meters, ShardFanOut fanOut) {
    this.shardId = shardId;
    this.held = held;
    this.quotas = held.quotas();
    this.meters = meters;
    this.fanOut = fanOut;
  }

  GetUsageResponse read(List<NamespaceDefinition> namespaces, boolean byKind) {
    return byKind
        ? read(
            (engine, shares) -> measure(engine, shares, namespaces),
            (part, ranges) ->
                part.addAllKinds(UsageSums.kinds(ranges.stream().flatMap(List::stream))))
        : read(
            (engine, shares) -> sizes(engine, shares, namespaces),
            (part, ranges) -> part.addAllNamespaces(totals(namespaces, ranges)));
  }

  private <T> GetUsageResponse read(
      BiFunction<RangeEngine, DiskShares, T> measure,
      BiConsumer<GetUsageResponse.Builder, List<T>> sum) {
    FanOut.Result<T> found =
        await(
            fanOut.local(
                fanOut.allRanges(),
                (id, engine) ->
                    measure.apply(
                        engine,
                        held.find(id).map(RangeHandle::diskShares).orElseGet(DiskShares::new))));
    GetUsageResponse.Builder part = status().addAllRangeIds(found.ranges());
    sum.accept(part, found.responses());
    return part.build();
  }

  /** The heap and then the disk of each namespace. */
  private static long[] sizes(
      RangeEngine engine, DiskShares shares, List<NamespaceDefinition> namespaces) {
    long[] sizes = new long[2 * namespaces.size()];
    long rangeHeap = engine.stats().size().bytes();
    for (int i = 0; i < namespaces.size(); i++) {
      for (StateUsage state : engine.stats().usage(namespaces.get(i).getUid())) {
        sizes[2 * i] += state.heapBytes();
        sizes[2 * i + 1] += state.diskBytes();
      }
      sizes[2 * i + 1] +=
          shares.journalBytes(namespaces.get(i).getUid())
              + shares.snapshotBytes(sizes[2 * i], rangeHeap);
    }
    return sizes;
  }

  private static List<KindUsage> measure(
      RangeEngine engine, DiskShares shares, List<NamespaceDefinition> namespaces) {
    List<KindUsage> kinds = new ArrayList<>();
    for (NamespaceDefinition namespace : namespaces) {
      long heap = 0;
      for (StateUsage state : engine.stats().usage(namespace.getUid())) {
        heap += state.heapBytes();
        kinds.add(
            KindUsage.newBuilder()
                .setNamespace(namespace.getName())
                .setMetric(state.metric())
                .setKind(state.kind().text())
                .setHeapBytes(state.heapBytes())
                .setDiskBytes(state.diskBytes())
                .build());
      }
      addShare(kinds, namespace, "journal", shares.journalBytes(namespace.getUid()));
      addShare(
          kinds, namespace, "snapshots", shares.snapshotBytes(heap, engine.stats().size().bytes()));
    }
    return kinds;
  }

  private static void addShare(
      List<KindUsage> kinds, NamespaceDefinition namespace, String kind, long bytes) {
    if (bytes > 0) {
      kinds.add(
          KindUsage.newBuilder()
              .setNamespace(namespace.getName())
              .setKind(kind)
              .setDiskBytes(bytes)
              .build());
    }
  }

  private List<NamespaceUsage> totals(List<NamespaceDefinition> namespaces, List<long[]> ranges) {
    List<NamespaceUsage> totals = new ArrayList<>();
    for (NamespaceDefinition namespace : namespaces) {
      NamespaceUsage.Builder total = NamespaceUsage.newBuilder().setNamespace(namespace.getName());
      if (namespace.getLimits().hasMaxMemory()) {
        total.setMaxMemoryBytes(namespace.getLimits().getMaxMemory());
        total.setChargedBytes(quotas.of(namespace).use().getMemory());
      }
      total.setQueryMillis(quotas.of(namespace).queryMillis());
      int index = 2 * totals.size();
      total.setHeapBytes(ranges.stream().mapToLong(sizes -> sizes[index]).sum());
      total.setDiskBytes(ranges.stream().mapToLong(sizes -> sizes[index + 1]).sum());
      totals.add(total.build());
    }
    return totals;
  }

  private GetUsageResponse.Builder status() {
    StateMemory memory = StateMemory.ofProcess();
    GetUsageResponse.Builder part = GetUsageResponse.newBuilder();
    part.addShardsBuilder()
        .setShard(shardId)
        .setHeapBytes(memory.usedBytes())
        .setLimitBytes(memory.limitBytes());
    Map<String, Long> rejections = meters.rejections();
    rejections.forEach((reason, count) ->
        part.addRejectionsBuilder().setShard(shardId).setReason(reason).setIncrements(count));
    return part;
  }
}
