package org.tallyring.shardserver.audit;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;

/**
 * Serves VerifyRanges: verifies local ranges and forwards the rest to their owners in parallel.
 * Thread-safe.
 *
 * <p>The caller receives exactly one message per range, so no flow control is needed. Cancellation
 * takes effect after the ranges in progress.
 */
public final class RangeVerifications {

  private static final Logger log = LoggerFactory.getLogger(RangeVerifications.class);

  private final String shardId;
  private final ClusterWatch watch;
  private final ShardRanges ranges;
  private final PeerChannels peers;

  public RangeVerifications(
      String shardId, ClusterWatch watch, ShardRanges ranges, PeerChannels peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.ranges = ranges;
    this.peers = peers;
  }

  /**
   * Starts a call. It must run before the gRPC handler returns.
   *
   * @throws io.grpc.StatusRuntimeException if the request is invalid
   */
  public void begin(
      VerifyRangesRequest request, ServerCallStreamObserver<VerifyRangesResponse> call) {
    ClusterView view = watch.view();
    Set<Integer> wanted = wanted(request.getRangeIdsList(), view.config().getRangeCount());
    ResultSink sink = new ResultSink(call, wanted.size());
    if (request.getLocalOnly()) {
      new Local(wanted, sink).next();
      return;
    }
    TreeMap<String, Set<Integer>> byOwner = new TreeMap<>();
    Map<String, String> addresses = new HashMap<>();
    for (int rangeId : wanted) {
      Member owner = RangeOwners.serving(view, rangeId).orElse(Member.getDefaultInstance());
      byOwner.computeIfAbsent(owner.getId(), id -> new TreeSet<>()).add(rangeId);
      addresses.put(owner.getId(), owner.getAddress());
    }
    byOwner.forEach((owner, owned) -> {
      if (owner.isEmpty()) {
        owned.forEach(rangeId -> sink.problem(rangeId, owner, "no shard is serving the range"));
      } else if (owner.equals(shardId)) {
        new Local(owned, sink).next();
      } else {
        peers
            .adminStreams(addresses.getOrDefault(owner, ""))
            .verifyRanges(
                VerifyRangesRequest.newBuilder().addAllRangeIds(owned).setLocalOnly(true).build(),
                new Remote(owner, owned, sink));
      }
    });
  }

  private static Set<Integer> wanted(List<Integer> requested, int rangeCount) {
    Set<Integer> wanted = new TreeSet<>(requested);
    for (int rangeId : wanted) {
      RangeOwners.checkRange(rangeId, rangeCount);
    }
    for (int rangeId = 0; requested.isEmpty() && rangeId < rangeCount; rangeId++) {
      wanted.add(rangeId);
    }
    return wanted;
  }

  /** Sends results to the caller and completes the call after the last one. Thread-safe. */
  private static final class ResultSink {

    private final ServerCallStreamObserver<VerifyRangesResponse> call;
    private final int total;
    private int reported;

    ResultSink(ServerCallStreamObserver<VerifyRangesResponse> call, int total) {
      this.call = call;
      this.total = total;
      // Without a handler, sending on a cancelled call would throw.
      call.setOnCancelHandler(() -> {});
    }

    boolean isWanted() {
      return !call.isCancelled();
    }

    synchronized void send(RangeVerification range) {
      call.onNext(VerifyRangesResponse.newBuilder().setRangesTotal(total).setRange(range).build());
      if (++reported == total) {
        call.onCompleted();
      }
    }

    void problem(int rangeId, String owner, String problem) {
      send(
          RangeVerification.newBuilder()
              .setRangeId(rangeId)
              .setOwner(owner)
              .setProblem(problem)
              .build());
    }
  }

  /** Verifies local ranges sequentially. */
  private final class Local {

    private final List<Integer> remaining;
    private final ResultSink sink;

    Local(Set<Integer> rangeIds, ResultSink sink) {
      this.remaining = new ArrayList<>(rangeIds);
      this.sink = sink;
    }

    void next() {
      if (remaining.isEmpty() || !sink.isWanted()) {
        return;
      }
      int rangeId = remaining.remove(0);
      Optional<RangeHandle> held = ranges.find(rangeId);
      if (held.isEmpty()) {
        onVerified(rangeId, null, null);
        return;
      }
      ranges
          .audit()
          .verify(held.get())
          .whenComplete(
              Tasks.guarded(
                  (found, failure) -> onVerified(rangeId, found, failure),
                  failure -> onVerified(rangeId, null, failure)));
    }

    private void onVerified(
        int rangeId,
        org.tallyring.shardserver.ownership.@Nullable RangeVerification found,
        @Nullable Throwable failure) {
      if (failure != null) {
        log.warn("range {}: verification failed", rangeId, failure);
        sink.problem(rangeId, shardId, String.valueOf(Errors.unwrap(failure).getMessage()));
      } else if (found == null) {
        sink.problem(rangeId, shardId, "the owner is not serving the range");
      } else {
        sink.send(AuditMessages.verification(shardId, found));
      }
      next();
    }
  }

  /** Relays another shard's results. */
  private static final class Remote implements StreamObserver<VerifyRangesResponse> {

    private final String owner;
    private final Set<Integer> remaining;
    private final ResultSink sink;

    Remote(String owner, Set<Integer> rangeIds, ResultSink sink) {
      this.owner = owner;
      this.remaining = new TreeSet<>(rangeIds);
      this.sink = sink;
    }

    @Override
    public void onNext(VerifyRangesResponse message) {
      if (remaining.remove(message.getRange().getRangeId())) {
        sink.send(message.getRange());
      }
    }

    @Override
    public void onError(Throwable failure) {
      log.info("{}: the verification request failed ({})", owner, failure.toString());
      boolean unreached = Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED;
      end(unreached ? "the owner did not respond" : String.valueOf(failure.getMessage()));
    }

    @Override
    public void onCompleted() {
      end("the owner returned no result for the range");
    }

    private void end(String problem) {
      remaining.forEach(rangeId -> sink.problem(rangeId, owner, problem));
      remaining.clear();
    }
  }
}
