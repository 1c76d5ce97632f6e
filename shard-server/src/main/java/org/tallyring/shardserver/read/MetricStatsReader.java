package org.tallyring.shardserver.read;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.ShardParts;
import org.tallyring.transport.call.FanOut;

/** Sums the statistics of a namespace's metrics over the local ranges and all peers. Blocks. */
public final class MetricStatsReader {

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;

  public MetricStatsReader(ShardFanOut fanOut, NamespaceDirectory namespaces) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
  }

  /** The statistics of the ranges in this process. */
  public GetMetricStatsResponse part(GetMetricStatsRequest request) {
    NamespaceDefinition namespace = await(namespaces.find(request.getNamespace(), List.of()));
    var found = new FanOut.Result<>(await(local(namespace, fanOut.allRanges())));
    return response(namespace, found).addAllRangeIds(found.ranges()).build();
  }

  /** The statistics of all ranges that respond. */
  public GetMetricStatsResponse merge(
      GetMetricStatsRequest request,
      ShardParts<GetMetricStatsRequest, GetMetricStatsResponse> parts) {
    NamespaceDefinition namespace = namespaces.findLatest(request.getNamespace());
    GetMetricStatsRequest toPeer =
        parts.toPeer(GetMetricStatsRequest.newBuilder().setNamespace(namespace.getName()).build());
    var read =
        new ShardFanOut.Read<>(
            ids -> local(namespace, ids),
            parts.method(),
            ids -> toPeer,
            (part, served) -> part.getRangeIdsList());
    FanOut.Result<GetMetricStatsResponse> found = await(fanOut.read(fanOut.allRanges(), read));
    if (found.ranges().isEmpty()) {
      throw ShardFanOut.incomplete(0, fanOut.allRanges().size());
    }
    return response(namespace, found).build();
  }

  private CompletableFuture<List<FanOut.Part<GetMetricStatsResponse>>> local(
      NamespaceDefinition namespace, List<Integer> rangeIds) {
    return fanOut.localParts(rangeIds, (rangeId, engine) -> ofRange(engine, namespace));
  }

  private GetMetricStatsResponse.Builder response(
      NamespaceDefinition namespace, FanOut.Result<GetMetricStatsResponse> found) {
    return sum(namespace, found.responses())
        .setRangesTotal(fanOut.allRanges().size())
        .setRangesIncluded(found.ranges().size());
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
