package org.tallyring.aggregator.collect;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.grpc.Status;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.plan.Levels;
import org.tallyring.transport.call.FanOut;

/** Runs scans on the live shards and merges their results. Thread-safe and never blocking. */
public final class ClusterScans {

  /** Gives a shard time to learn of a new namespace, or to finish an ownership change. */
  static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /** A scan can be slow, so an unresponsive shard is detected by probes at this interval. */
  static final Duration PROBE_PERIOD = Duration.ofSeconds(1);

  /** Longer than the shard's own time limit for a scan. */
  private static final Duration TIMEOUT = Duration.ofSeconds(9);

  /**
   * No retry is scheduled after this time, because slow responses mean that the shards are busy.
   */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(1);

  private static final Logger logger = LoggerFactory.getLogger(ClusterScans.class);

  /**
   * The merged result of the ranges that responded.
   *
   * @param pinId the id under which the shards have pinned their rankings
   */
  public record Result(ScanResponse response, int rangesTotal, long pinId) {

    public boolean isComplete() {
      return response.getRangesCount() == rangesTotal;
    }
  }

  private final Cluster cluster;
  private final ShardCalls calls;
  private final EventLoop loop;

  public ClusterScans(Cluster cluster, ShardCalls calls, EventLoop loop) {
    this.cluster = cluster;
    this.calls = calls;
    this.loop = loop;
  }

  /**
   * Runs a scan, and retries ranges that are moving between shards. The ranges of an unresponsive
   * shard are omitted.
   *
   * @param abandoned completes when the result is no longer needed, which cancels the calls
   * @return fails if a shard rejects the request, is overloaded or cannot read its history, and
   *     with NO_SESSION if all shards are disconnected from ZooKeeper
   */
  public CompletableFuture<Result> run(ScanRequest request, CompletableFuture<?> abandoned) {
    Scan scan = new Scan(request, cluster.topology().rangeCount(), abandoned);
    return scan.run().thenApply(scan::merge);
  }

  private final class Scan extends FanOut<ScanResponse> {
    private final ScanRequest request;
    private final CompletableFuture<?> abandoned;
    private final long startNanos = loop.nanoTime();
    private final long[] minEpochs;
    private final AtomicInteger disconnected = new AtomicInteger();

    /** Completes with the first error that fails the scan, which cancels the other calls. */
    private final CompletableFuture<Throwable> rejection = new CompletableFuture<>();

    private long pinId;
    private volatile boolean allResponded = true;

    Scan(ScanRequest request, int rangeCount, CompletableFuture<?> abandoned) {
      super(
          request.getRangesCount() > 0
              ? request.getRangesList().stream().distinct().toList()
              : IntStream.range(0, rangeCount).boxed().toList(),
          loop::schedule);
      this.request = request;
      this.abandoned = abandoned;
      pinId = request.getPinId();
      minEpochs = new long[rangeCount];
    }

    @Override
    protected CompletableFuture<List<Part<ScanResponse>>> call(List<Integer> ranges) {
      TopologySnapshot topology = updateMinEpochs();
      ScanRequest.Builder next =
          request.toBuilder().setPinId(pinId).addAllMinEpochs(Longs.asList(minEpochs));
      ScanRequest sent =
          (ranges.size() < wanted.size() ? next.clearRanges().addAllRanges(ranges) : next).build();
      disconnected.set(0);
      // A pinned ranking stays at its shard when the range moves.
      if (request.getPinned() || request.getRangesCount() == 0) {
        return callShards(topology, address -> true, sent);
      }
      List<@Nullable String> owners =
          ranges.stream().<@Nullable String>map(topology::ownerAddress).toList();
      return callShards(topology, owners::contains, sent)
          .thenCompose(parts ->
              parts.stream().mapToInt(part -> part.ranges().size()).sum() >= ranges.size()
                  ? CompletableFuture.completedFuture(parts)
                  // The topology may be stale.
                  : callShards(topology, address -> !owners.contains(address), sent)
                      .thenApply(others -> concat(parts, others)));
    }

    @Override
    protected boolean mayRetry(FanOut.Result<ScanResponse> incomplete) {
      return allResponded
          && !request.getPinned()
          && loop.nanoTime() - startNanos < RETRY_TIMEOUT.toNanos()
          && incomplete.responses().stream().allMatch(part -> part.getNotKeptCount() == 0);
    }

    /**
     * Restarts if a replaced owner has responded. The raised epochs then exclude it, and a new pin
     * id excludes the rankings that it has pinned.
     */
    @Override
    protected boolean mustRestart(List<Part<ScanResponse>> newest, boolean overlapping) {
      updateMinEpochs();
      boolean replaced = overlapping;
      for (Part<ScanResponse> part : newest) {
        for (RangeVersion range : part.response().getRangesList()) {
          int id = range.getRangeId();
          if (id >= minEpochs.length) {
            throw Errors.of(
                Status.Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_NOT_READY,
                "the cluster was replaced by one with more ranges. Retry the query");
          }
          replaced |= !request.getPinned() && range.getEpoch() < minEpochs[id];
          minEpochs[id] = Math.max(minEpochs[id], range.getEpoch());
        }
      }
      // Pin ids are odd, so the next one cannot be 0.
      pinId += replaced && pinId != 0 && !request.getPinned() ? 2 : 0;
      return replaced;
    }

    private TopologySnapshot updateMinEpochs() {
      TopologySnapshot topology = cluster.topology();
      Arrays.setAll(minEpochs, range -> Math.max(minEpochs[range], topology.epoch(range)));
      return topology;
    }

    private CompletableFuture<List<Part<ScanResponse>>> callShards(
        TopologySnapshot topology, Predicate<String> addresses, ScanRequest sent) {
      CompletableFuture<List<Part<ScanResponse>>> parts =
          CompletableFuture.completedFuture(List.of());
      for (Map.Entry<String, String> shard : topology.addresses().entrySet()) {
        if (addresses.test(shard.getValue()) && !rejection.isDone()) {
          parts =
              callWithRetry(shard.getValue(), sent)
                  .thenApply(Scan::part)
                  .exceptionally(failure -> omit(shard, Errors.unwrap(failure), topology))
                  .thenCombine(parts, (last, first) -> concat(first, last));
        }
      }
      return parts;
    }

    private static List<Part<ScanResponse>> part(ScanResponse response) {
      return List.of(
          new Part<>(
              response, Lists.transform(response.getRangesList(), RangeVersion::getRangeId)));
    }

    /** Omits the ranges of a failed shard, or throws if the failure concerns the whole scan. */
    private List<Part<ScanResponse>> omit(
        Map.Entry<String, String> shard, Throwable failure, TopologySnapshot topology) {
      boolean rejected =
          switch (Errors.reasonOf(failure)) {
            case ERROR_REASON_HISTORY_UNAVAILABLE,
                ERROR_REASON_BAD_STRATEGY,
                ERROR_REASON_SNAPSHOT_CONFLICT,
                ERROR_REASON_OVERLOADED ->
                true;
            case ERROR_REASON_NO_SESSION ->
                disconnected.incrementAndGet() == topology.addresses().size();
            default -> Status.fromThrowable(failure).getCode() == Status.Code.OUT_OF_RANGE;
          };
      if (rejected || abandoned.isDone() || rejection.isDone()) {
        rejection.complete(failure);
        throw new CompletionException(rejection.resultNow());
      }
      // Otherwise its ranges are moving to other shards, where the next rounds look for them.
      if (cluster.topology().isLive(shard.getKey())) {
        allResponded = false;
        logger.warn(
            "{} at {} did not respond to a query, so its ranges are missing from the result: {}",
            shard.getKey(),
            shard.getValue(),
            failure.toString());
      }
      return List.of();
    }

    private CompletableFuture<ScanResponse> callWithRetry(String address, ScanRequest sent) {
      return callOnce(address, sent)
          .exceptionallyCompose(failure -> {
            Status.Code code = Status.fromThrowable(failure).getCode();
            if (code != Status.Code.UNAVAILABLE && code != Status.Code.NOT_FOUND) {
              return CompletableFuture.failedFuture(failure);
            }
            return after(RETRY_DELAY)
                .thenCompose(due ->
                    cluster.topology().addresses().containsValue(address)
                        ? callOnce(address, sent)
                        : CompletableFuture.failedFuture(failure));
          });
    }

    private CompletableFuture<ScanResponse> callOnce(String address, ScanRequest sent) {
      CompletableFuture<ScanResponse> call =
          calls.to(address, ScanServiceGrpc.getScanMethod(), sent, TIMEOUT);
      if (!call.isDone()) {
        var _ = abandoned.runAfterEither(rejection, () -> call.cancel(false));
        if (!calls.isInProcess(address)) {
          probeLater(address, new WeakReference<>(call));
        }
      }
      return call;
    }

    ClusterScans.Result merge(FanOut.Result<ScanResponse> found) {
      boolean ofAttributes =
          org.tallyring.query.scan.Scan.usesAttributes(request.getPlan())
              || request.getRows().hasWithin()
              || request.getPlan().getShownCount() > 0;
      if ((ofAttributes || Levels.needsCurrentShards(request.getPlan()))
          && !found.responses().stream().allMatch(ScanResponse::getKnowsLevels)) {
        throw Errors.of(
            Status.Code.FAILED_PRECONDITION,
            ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
            "a shard is too old for "
                + (ofAttributes ? "attributes" : "the level of a metric in a series or a trend")
                + ". Finish the upgrade");
      }
      ScanMerge merge = new ScanMerge(request);
      found.responses().forEach(merge::add);
      return new ClusterScans.Result(merge.result(), wanted.size(), pinId);
    }
  }

  /** The reference is weak, so that the timer does not retain the response of a finished call. */
  private void probeLater(String address, WeakReference<CompletableFuture<ScanResponse>> pending) {
    loop.schedule(
        () -> {
          CompletableFuture<ScanResponse> call = pending.get();
          if (call != null && !call.isDone()) {
            var _ =
                calls
                    .to(
                        address,
                        RangeServiceGrpc.getTellTimeMethod(),
                        TellTimeRequest.getDefaultInstance(),
                        PROBE_PERIOD)
                    .whenComplete((time, failure) -> {
                      if (failure != null
                          && Status.fromThrowable(failure).getCode()
                              == Status.Code.DEADLINE_EXCEEDED) {
                        call.cancel(false);
                      } else {
                        probeLater(address, pending);
                      }
                    });
          }
        },
        PROBE_PERIOD);
  }
}
