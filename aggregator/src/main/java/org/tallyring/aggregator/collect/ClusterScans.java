package org.tallyring.aggregator.collect;

import com.google.common.primitives.Longs;
import io.grpc.Status;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.call.MovingRangeRetries;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.query.merge.ScanMerge;

/** Runs scans on all live shards and merges their results. Thread-safe and never blocking. */
public final class ClusterScans {

  /** Gives a shard time to learn of a new namespace, or to finish an ownership change. */
  static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /** A scan can be slow, so an unresponsive shard is detected by probes at this interval. */
  static final Duration PROBE_PERIOD = Duration.ofSeconds(1);

  /** Longer than the shard's own time limit for a scan. */
  private static final Duration TIMEOUT = Duration.ofSeconds(9);

  private static final int MAX_RESTARTS = 2;
  private static final Logger logger = LoggerFactory.getLogger(ClusterScans.class);

  /**
   * The merged result of the ranges that responded.
   *
   * @param reading the id under which the shards have pinned their rankings
   */
  public record Result(ScanResponse response, int rangesTotal, long reading) {

    public boolean isComplete() {
      return response.getRangesCount() == rangesTotal;
    }
  }

  private final Cluster cluster;
  private final ShardCalls calls;
  private final EventLoop loop;
  private final MovingRangeRetries movingRangeRetries;

  public ClusterScans(Cluster cluster, ShardCalls calls, EventLoop loop) {
    this.cluster = cluster;
    this.calls = calls;
    this.loop = loop;
    this.movingRangeRetries = new MovingRangeRetries(loop::schedule, loop::nanoTime);
  }

  /**
   * Runs a scan, and retries ranges that are moving between shards. The ranges of an unresponsive
   * shard are omitted.
   *
   * @param abandoned completes when the result is no longer needed, which cancels the calls
   * @return fails if a shard rejects the request or cannot read its history, and with NO_SESSION if
   *     all shards are disconnected from ZooKeeper
   */
  public CompletableFuture<Result> run(ScanRequest request, CompletableFuture<?> abandoned) {
    ScatterGather scan = new ScatterGather(request, abandoned);
    return movingRangeRetries
        .run(() -> scan.round(MAX_RESTARTS), done -> done)
        .thenApply(done -> scan.result());
  }

  /** Accumulates the responses to one scan. Its rounds run sequentially. */
  private final class ScatterGather {

    private final ScanRequest request;
    private final CompletableFuture<?> abandoned;
    private final BitSet wanted = new BitSet();
    private final BitSet included = new BitSet();
    private final List<ScanResponse> parts = new ArrayList<>();
    private final long[] minEpochs;
    private long reading;
    private volatile boolean allResponded = true;

    ScatterGather(ScanRequest request, CompletableFuture<?> abandoned) {
      this.request = request;
      this.abandoned = abandoned;
      this.reading = request.getReading();
      minEpochs = new long[cluster.topology().rangeCount()];
      request.getRangesList().forEach(wanted::set);
      if (wanted.isEmpty()) {
        wanted.set(0, minEpochs.length);
      }
    }

    /** Completes with true if another round would add nothing. */
    CompletableFuture<Boolean> round(int restarts) {
      updateMinEpochs();
      ScanRequest.Builder next =
          request.toBuilder().setReading(reading).addAllMinEpochs(Longs.asList(minEpochs));
      if (!included.isEmpty()) {
        next.clearRanges()
            .addAllRanges(wanted.stream().filter(range -> !included.get(range)).boxed().toList());
      }
      ScanRequest sent = next.build();
      Queue<Throwable> disconnected = new ConcurrentLinkedQueue<>();
      List<CompletableFuture<ScanResponse>> responses =
          cluster.topology().addresses().entrySet().stream()
              .map(
                  shard ->
                      callWithRetry(shard.getValue(), sent)
                          .exceptionally(
                              thrown ->
                                  handleShardFailure(shard, Errors.unwrap(thrown), disconnected)))
              .toList();
      return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
          .thenCompose(
              all -> {
                if (!responses.isEmpty() && disconnected.size() == responses.size()) {
                  return CompletableFuture.failedFuture(disconnected.element());
                }
                if (!accept(responses.stream().map(CompletableFuture::join).toList())
                    && restarts > 0
                    && !request.getPinned()) {
                  return round(restarts - 1);
                }
                return CompletableFuture.completedFuture(
                    !allResponded
                        || request.getPinned()
                        || included.equals(wanted)
                        || parts.stream().anyMatch(part -> part.getNotKeptCount() > 0));
              });
    }

    private void updateMinEpochs() {
      TopologySnapshot topology = cluster.topology();
      Arrays.setAll(minEpochs, range -> Math.max(minEpochs[range], topology.epoch(range)));
    }

    /**
     * Adds the responses, or discards all results and returns false if one is from a replaced
     * owner. A shard merges its ranges, so a single range cannot be removed. The next round
     * excludes that owner.
     */
    private boolean accept(List<ScanResponse> responses) {
      updateMinEpochs();
      boolean consistent = true;
      for (ScanResponse response : responses) {
        parts.add(response);
        for (RangeVersion range : response.getRangesList()) {
          int id = range.getRangeId();
          if (id >= minEpochs.length) {
            throw Errors.of(
                Status.Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_NOT_READY,
                "the cluster was replaced by one with more ranges. Retry the query");
          }
          consistent &=
              !included.get(id) && (request.getPinned() || range.getEpoch() >= minEpochs[id]);
          minEpochs[id] = Math.max(minEpochs[id], range.getEpoch());
          included.set(id);
        }
      }
      if (!consistent) {
        parts.clear();
        included.clear();
        // Reading ids are odd, so the next one cannot be 0.
        reading += reading == 0 ? 0 : 2;
      }
      return consistent;
    }

    private ScanResponse handleShardFailure(
        Map.Entry<String, String> shard, Throwable failure, Queue<Throwable> disconnected) {
      if (abandoned.isDone()
          || Status.fromThrowable(failure).getCode() == Status.Code.OUT_OF_RANGE
          || Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE
          || Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_BAD_STRATEGY) {
        throw new CompletionException(failure);
      }
      if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NO_SESSION) {
        disconnected.add(failure);
      }
      if (!cluster.topology().isLive(shard.getKey())) {
        // Its ranges are moving to other shards, where the next rounds look for them.
        return ScanResponse.getDefaultInstance();
      }
      allResponded = false;
      logger.warn(
          "{} at {} did not respond to a query, so its ranges are missing from the result: {}",
          shard.getKey(),
          shard.getValue(),
          failure.toString());
      return ScanResponse.getDefaultInstance();
    }

    private CompletableFuture<ScanResponse> callWithRetry(String address, ScanRequest sent) {
      return call(address, sent)
          .exceptionallyCompose(
              failure -> {
                Status.Code code = Status.fromThrowable(failure).getCode();
                if (code != Status.Code.UNAVAILABLE && code != Status.Code.NOT_FOUND) {
                  return CompletableFuture.failedFuture(failure);
                }
                CompletableFuture<Void> later = new CompletableFuture<>();
                loop.schedule(() -> later.complete(null), RETRY_DELAY);
                return later.thenCompose(
                    due ->
                        cluster.topology().addresses().containsValue(address)
                            ? call(address, sent)
                            : CompletableFuture.failedFuture(failure));
              });
    }

    private CompletableFuture<ScanResponse> call(String address, ScanRequest sent) {
      CompletableFuture<ScanResponse> call =
          calls.to(address, ScanServiceGrpc.getScanMethod(), sent, TIMEOUT);
      var unused = abandoned.thenRun(() -> call.cancel(false));
      probeLater(address, new WeakReference<>(call));
      return call;
    }

    Result result() {
      ScanMerge merge = new ScanMerge(request);
      parts.forEach(merge::add);
      return new Result(merge.result(), wanted.cardinality(), reading);
    }
  }

  /** The reference is weak, so that the timer does not retain the response of a finished call. */
  private void probeLater(String address, WeakReference<CompletableFuture<ScanResponse>> pending) {
    loop.schedule(
        () -> {
          CompletableFuture<ScanResponse> call = pending.get();
          if (call != null && !call.isDone()) {
            var unused =
                calls
                    .to(
                        address,
                        RangeServiceGrpc.getTellTimeMethod(),
                        TellTimeRequest.getDefaultInstance(),
                        PROBE_PERIOD)
                    .whenComplete(
                        (time, failure) -> {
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
