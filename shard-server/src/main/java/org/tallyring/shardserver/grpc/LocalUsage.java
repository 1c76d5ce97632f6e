package org.tallyring.shardserver.grpc;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceUsage;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.StateUsage;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.ShardMeters;
import org.tallyring.shardserver.quota.Quotas;

/** Measures this shard's part of a usage report. */
final class LocalUsage {

  private final String shardId;
  private final Quotas quotas;
  private final ShardMeters meters;
  private final ShardFanOut fanOut;

  LocalUsage(String shardId, Quotas quotas, ShardMeters meters, ShardFanOut fanOut) {
    this.shardId = shardId;
    this.quotas = quotas;
    this.meters = meters;
    this.fanOut = fanOut;
  }

  CompletableFuture<GetUsageResponse> read(List<NamespaceDefinition> namespaces, boolean byKind) {
    return fanOut
        .local(fanOut.allRanges(), (id, engine) -> measure(engine, namespaces))
        .thenApply(
            found -> {
              GetUsageResponse.Builder part = status().addAllRangeIds(found.ranges());
              Stream<KindUsage> kinds = found.responses().stream().flatMap(List::stream);
              return byKind
                  ? part.addAllKinds(UsageSums.kinds(kinds)).build()
                  : part.addAllNamespaces(totals(namespaces, kinds)).build();
            });
  }

  private static List<KindUsage> measure(RangeEngine engine, List<NamespaceDefinition> namespaces) {
    List<KindUsage> kinds = new ArrayList<>();
    for (NamespaceDefinition namespace : namespaces) {
      for (StateUsage state : engine.stats().usage(namespace.getUid())) {
        kinds.add(
            KindUsage.newBuilder()
                .setNamespace(namespace.getName())
                .setMetric(state.metric())
                .setKind(state.kind().text())
                .setHeapBytes(state.heapBytes())
                .setDiskBytes(state.diskBytes())
                .build());
      }
    }
    return kinds;
  }

  private List<NamespaceUsage> totals(
      List<NamespaceDefinition> namespaces, Stream<KindUsage> kinds) {
    Map<String, NamespaceUsage.Builder> totals = new HashMap<>();
    for (NamespaceDefinition namespace : namespaces) {
      NamespaceUsage.Builder total = NamespaceUsage.newBuilder().setNamespace(namespace.getName());
      if (namespace.getLimits().hasMaxMemory()) {
        total.setMaxMemoryBytes(namespace.getLimits().getMaxMemory());
        total.setChargedBytes(quotas.of(namespace).use().getMemory());
      }
      totals.put(namespace.getName(), total);
    }
    kinds.forEach(
        kind -> {
          NamespaceUsage.Builder total = Objects.requireNonNull(totals.get(kind.getNamespace()));
          total.setHeapBytes(total.getHeapBytes() + kind.getHeapBytes());
          total.setDiskBytes(total.getDiskBytes() + kind.getDiskBytes());
        });
    return totals.values().stream().map(NamespaceUsage.Builder::build).toList();
  }

  private GetUsageResponse.Builder status() {
    StateMemory memory = StateMemory.ofProcess();
    GetUsageResponse.Builder part = GetUsageResponse.newBuilder();
    part.addShardsBuilder()
        .setShard(shardId)
        .setHeapBytes(memory.usedBytes())
        .setLimitBytes(memory.limitBytes());
    Map<String, Long> rejections = meters.rejections();
    rejections.forEach(
        (reason, count) ->
            part.addRejectionsBuilder().setShard(shardId).setReason(reason).setIncrements(count));
    return part;
  }
}
