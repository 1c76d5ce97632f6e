package org.tallyring.shardserver.read;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.namespace.NamespaceDirectory;

/** Sums the statistics of a namespace's metrics over the local ranges and all peers. */
public final class MetricStatsReader {

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;

  public MetricStatsReader(ShardFanOut fanOut, NamespaceDirectory namespaces) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
  }

  public CompletableFuture<GetMetricStatsResponse> stats(GetMetricStatsRequest request) {
    return (request.getLocalOnly()
            ? namespaces.find(request.getNamespace(), List.of())
            : namespaces.findLatest(request.getNamespace()))
        .thenCompose(namespace -> stats(namespace, request.getLocalOnly()));
  }

  private CompletableFuture<GetMetricStatsResponse> stats(
      NamespaceDefinition namespace, boolean localOnly) {
    ShardFanOut.Read<GetMetricStatsRequest, GetMetricStatsResponse> read =
        new ShardFanOut.Read<>(
            ids -> fanOut.localParts(ids, (rangeId, engine) -> ofRange(engine, namespace)),
            AdminServiceGrpc.getGetMetricStatsMethod(),
            ranges ->
                GetMetricStatsRequest.newBuilder()
                    .setNamespace(namespace.getName())
                    .setLocalOnly(true)
                    .build(),
            (part, served) -> part.getRangeIdsList());
    List<Integer> all = fanOut.allRanges();
    return (localOnly ? read.here(all) : fanOut.read(all, read))
        .thenApply(found -> {
          GetMetricStatsResponse.Builder response = sum(namespace, found.responses());
          if (localOnly) {
            response.addAllRangeIds(found.ranges());
          } else if (found.ranges().isEmpty()) {
            throw ShardFanOut.incomplete(0, all.size());
          }
          return response
              .setRangesTotal(all.size())
              .setRangesIncluded(found.ranges().size())
              .build();
        });
  }

  private static GetMetricStatsResponse ofRange(RangeEngine engine, NamespaceDefinition namespace) {
    GetMetricStatsResponse.Builder response = GetMetricStatsResponse.newBuilder();
    for (MetricDefinition metric : namespace.getMetricsList()) {
      org.tallyring.shardserver.engine.state.MetricStats stats =
          engine.stats().metric(namespace.getUid(), metric.getName());
      response.addMetrics(
          MetricStats.newBuilder()
              .setMetric(metric)
              .setHits(stats.hits())
              .setKeys(stats.keys())
              .setEntries(stats.entries())
              .setPruned(stats.pruned())
              .setBytes(stats.bytes())
              .setDiskBytes(stats.diskBytes()));
    }
    return response.build();
  }

  /** Sums by name: a peer may not know of a new metric yet. */
  private static GetMetricStatsResponse.Builder sum(
      NamespaceDefinition namespace, List<GetMetricStatsResponse> parts) {
    GetMetricStatsResponse.Builder sum = GetMetricStatsResponse.newBuilder();
    for (MetricDefinition metric : namespace.getMetricsList()) {
      MetricStats.Builder total = sum.addMetricsBuilder().setMetric(metric);
      parts.stream()
          .flatMap(part -> part.getMetricsList().stream())
          .filter(stats -> stats.getMetric().getName().equals(metric.getName()))
          .forEach(stats -> add(total, stats));
    }
    return sum;
  }

  private static void add(MetricStats.Builder total, MetricStats part) {
    total
        .setHits(total.getHits() + part.getHits())
        .setKeys(total.getKeys() + part.getKeys())
        .setEntries(total.getEntries() + part.getEntries())
        .setPruned(total.getPruned() + part.getPruned())
        .setBytes(total.getBytes() + part.getBytes())
        .setDiskBytes(total.getDiskBytes() + part.getDiskBytes());
  }
}
