package org.tallyring.shardserver.grpc;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.call.WholeAnswers;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;

/** Sums the statistics of a namespace's metrics over the local ranges and all peers. */
final class MetricStatsReader {

  private static final Logger log = LoggerFactory.getLogger(MetricStatsReader.class);

  private static final long PEER_SECONDS = 5;

  private final String shardId;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final ShardRanges ranges;
  private final PeerChannels peers;
  private final WholeAnswers movingRangeRetries;

  MetricStatsReader(
      String shardId,
      ClusterWatch watch,
      NamespaceDirectory namespaces,
      ShardRanges ranges,
      PeerChannels peers,
      WholeAnswers movingRangeRetries) {
    this.shardId = shardId;
    this.watch = watch;
    this.namespaces = namespaces;
    this.ranges = ranges;
    this.peers = peers;
    this.movingRangeRetries = movingRangeRetries;
  }

  CompletableFuture<GetMetricStatsResponse> stats(GetMetricStatsRequest request) {
    return namespaces
        .find(request.getNamespace(), List.of())
        .thenCompose(
            namespace -> {
              if (request.getLocalOnly()) {
                return sum(namespace, local(namespace));
              }
              AtomicBoolean peerFailed = new AtomicBoolean();
              return movingRangeRetries
                  .<GetMetricStatsResponse>ask(
                      () -> ofAllShards(namespace, peerFailed),
                      // A range that moved during the query may be counted twice.
                      found ->
                          peerFailed.get() || found.getRangesIncluded() == found.getRangesTotal())
                  .thenApply(MetricStatsReader::requireAnyRange);
            });
  }

  private static GetMetricStatsResponse requireAnyRange(GetMetricStatsResponse stats) {
    if (stats.getRangesIncluded() == 0) {
      throw CountsReader.incomplete(0, stats.getRangesTotal());
    }
    return stats;
  }

  private List<CompletableFuture<GetMetricStatsResponse>> local(NamespaceDefinition namespace) {
    List<CompletableFuture<GetMetricStatsResponse>> parts = new ArrayList<>();
    for (OwnedRange range : ranges.all()) {
      parts.add(
          range
              .<GetMetricStatsResponse>read(engine -> stats(engine, namespace))
              .thenApply(MetricStatsReader::orNone));
    }
    return parts;
  }

  private CompletableFuture<GetMetricStatsResponse> ofAllShards(
      NamespaceDefinition namespace, AtomicBoolean peerFailed) {
    List<CompletableFuture<GetMetricStatsResponse>> parts = local(namespace);
    watch.view().members().values().stream()
        .filter(member -> !member.getId().equals(shardId))
        .forEach(member -> parts.add(remote(member, namespace.getName(), peerFailed)));
    return sum(namespace, parts);
  }

  /** A range that is not serving contributes an empty response. */
  private static GetMetricStatsResponse orNone(@Nullable GetMetricStatsResponse read) {
    return read == null ? GetMetricStatsResponse.getDefaultInstance() : read;
  }

  private static GetMetricStatsResponse stats(RangeEngine engine, NamespaceDefinition namespace) {
    GetMetricStatsResponse.Builder response =
        GetMetricStatsResponse.newBuilder().setRangesIncluded(1);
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

  private CompletableFuture<GetMetricStatsResponse> remote(
      Member member, String namespace, AtomicBoolean peerFailed) {
    return Calls.toFuture(
            peers
                .admin(member.getAddress())
                .withDeadlineAfter(PEER_SECONDS, TimeUnit.SECONDS)
                .getMetricStats(
                    GetMetricStatsRequest.newBuilder()
                        .setNamespace(namespace)
                        .setLocalOnly(true)
                        .build()))
        .exceptionally(
            failure -> {
              log.warn(
                  "{} at {}: cannot read metric stats ({})",
                  member.getId(),
                  member.getAddress(),
                  failure.toString());
              peerFailed.set(true);
              return GetMetricStatsResponse.getDefaultInstance();
            });
  }

  private CompletableFuture<GetMetricStatsResponse> sum(
      NamespaceDefinition namespace, List<CompletableFuture<GetMetricStatsResponse>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
        .thenApply(all -> sumOfDone(namespace, parts));
  }

  /** Sums by name: a peer may not know of a new metric yet. */
  private GetMetricStatsResponse sumOfDone(
      NamespaceDefinition namespace, List<CompletableFuture<GetMetricStatsResponse>> parts) {
    GetMetricStatsResponse.Builder sum =
        GetMetricStatsResponse.newBuilder().setRangesTotal(watch.view().config().getRangeCount());
    for (MetricDefinition metric : namespace.getMetricsList()) {
      MetricStats.Builder total = MetricStats.newBuilder().setMetric(metric);
      for (CompletableFuture<GetMetricStatsResponse> part : parts) {
        for (MetricStats stats : part.join().getMetricsList()) {
          if (stats.getMetric().getName().equals(metric.getName())) {
            add(total, stats);
          }
        }
      }
      sum.addMetrics(total);
    }
    for (CompletableFuture<GetMetricStatsResponse> part : parts) {
      sum.setRangesIncluded(sum.getRangesIncluded() + part.join().getRangesIncluded());
    }
    return sum.build();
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
