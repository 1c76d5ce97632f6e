package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AttributedKey;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.rpc.call.Blocking;

/** Runs the scans of one query, which its pages, ranks and comparisons are made of. */
record QueryScans(
    QueryPlan plan, CachedScans cache, long nowMillis, CompletableFuture<?> abandoned) {

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /** Continues the query on a virtual thread, until it is abandoned. */
  <T> CompletableFuture<T> blocking(Supplier<T> rounds) {
    CompletableFuture<T> result = Blocking.start(Context.ROOT.withCancellation(), rounds);
    var _ = abandoned.thenRun(() -> result.cancel(false));
    return result;
  }

  /** Finds the first and the last bucket in some ranges, or in all if there are none. */
  CompletableFuture<ClusterScans.Result> extent(Collection<Integer> ranges) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setPlan(Extent.scan(plan)).addAllRanges(ranges);
    return cache.run(plan, request, Long.MAX_VALUE, nowMillis, abandoned);
  }

  CompletableFuture<ClusterScans.Result> scan(TimedScan time, ScanRequest.Builder request) {
    ScanLimits.checkZeros(
        request, cache.rangeCount(), RequestChecks.isCompared(plan.request()) ? 2 : 1);
    // New keys change the zeros of a final window too, and attributes apply to all time.
    long endMillis =
        time.scan().getZeros() || Scan.usesAttributes(request.getPlan())
            ? Long.MAX_VALUE
            : time.endMillis();
    return cache.run(plan, request, endMillis, nowMillis, abandoned);
  }

  PeriodResult result(
      TimedScan time, ClusterScans.Result found, Map<GroupId, List<QueryRow>> keyRows) {
    requireAnyRange(found);
    return new PeriodResult(time, found.response(), keyRows, found.rangesTotal());
  }

  /** A result without any range would look like that of an empty metric. */
  void requireAnyRange(ClusterScans.Result found) {
    if (found.response().getRangesCount() == 0) {
      throw plan.request().getKeysCount() > 0
          ? DirectLookups.noOwner()
          : incomplete(
              "%1$s of %1$s ranges are unavailable, so there is no result. Check that the shards are running."
                  .formatted(found.rangesTotal()));
    }
  }

  /** Checks a round whose missing ranges the metadata of the result might not report. */
  ClusterScans.Result checked(ClusterScans.Result found) {
    requireAnyRange(found);
    if (!RequestChecks.allowsPartial(plan.request())) {
      requireComplete(found.response().getRangesCount(), found.rangesTotal());
    }
    return found;
  }

  static void requireComplete(int rangesIncluded, int rangesTotal) {
    if (rangesIncluded < rangesTotal) {
      throw incomplete(
          "only %s of %s ranges are available, so the result would be incomplete. Retry, or set allow_partial=true (--allow-partial)."
              .formatted(rangesIncluded, rangesTotal));
    }
  }

  CompletableFuture<ScanResponse> lookUp(TimedScan time, List<ByteString> keys) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setPlan(time.scan().toBuilder().clearKeys().addAllKeys(keys))
            .setRowOnly(RequestChecks.hasRanks(plan.request()))
            .setRows(RowSelection.newBuilder().setK(keys.size()));
    return scan(time, request).thenApply(QueryScans::complete);
  }

  private static ScanResponse complete(ClusterScans.Result found) {
    if (!found.isComplete()) {
      throw DirectLookups.noOwner();
    }
    return found.response();
  }

  /** Reads the present attributes of those keys that exist. Blocks. */
  List<AttributedKey> attributes(Collection<ByteString> keys, List<String> names) {
    List<AttributedKey> all = new ArrayList<>();
    ScanLimits limits = new ScanLimits();
    // One part at a time bounds the messages, and the work on each range's writer.
    for (List<ByteString> part : Iterables.partition(keys, Limits.RANKED_KEYS)) {
      ScanPlan.Builder lookup =
          Extent.scan(List.of(plan.metric().getName())).toBuilder()
              .setKind(ScanPlan.Kind.KIND_ATTRIBUTES)
              .addAllKeys(part)
              .addAllShown(names);
      ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(lookup);
      ScanResponse found =
          complete(await(cache.run(plan, request, Long.MAX_VALUE, nowMillis, abandoned)));
      found.getAttributedKeysList().forEach(limits::add);
      all.addAll(found.getAttributedKeysList());
    }
    return all;
  }

  CompletableFuture<ClusterScans.Result> positions(
      TimedScan time, List<Probe> probes, int neighbors) {
    return scan(
            time,
            ScanRequest.newBuilder()
                .setPlan(time.scan())
                .setRows(
                    RowSelection.newBuilder()
                        .addAllProbes(probes)
                        .setAllCurrent(plan.request().getRanksOfCount() > 0)
                        .setNeighbors(neighbors)
                        .setEqualTies(plan.hasEqualTies())))
        .thenApply(this::checked);
  }

  /** Returns the retryable error for a temporarily incomplete result. */
  static RuntimeException incomplete(String message) {
    return Errors.retryable(
        Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_INCOMPLETE, message, RETRY_DELAY);
  }
}
