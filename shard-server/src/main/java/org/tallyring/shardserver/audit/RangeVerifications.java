package org.tallyring.shardserver.audit;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.PartStreams;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.ResponseWriter;

/**
 * Serves VerifyRanges: each owner verifies its ranges in turn, and the owners run in parallel.
 * Blocks.
 *
 * <p>The caller receives exactly one message per range, so no flow control is needed. Cancellation
 * takes effect after the ranges in progress.
 */
public record RangeVerifications(String shardId, ClusterWatch watch, ShardRanges ranges) {

  private static final Logger log = LoggerFactory.getLogger(RangeVerifications.class);

  /** Verifies ranges that this shard should serve. */
  public void part(VerifyRangesRequest request, ResponseWriter<VerifyRangesResponse> responses) {
    Set<Integer> wanted = wanted(request);
    verifyHere(wanted, sink(responses, wanted.size()));
  }

  public void merge(
      VerifyRangesRequest request,
      PartStreams<VerifyRangesRequest, VerifyRangesResponse> parts,
      ResponseWriter<VerifyRangesResponse> responses) {
    ClusterView view = watch.view();
    Set<Integer> wanted = wanted(request);
    Consumer<RangeVerification> sink = sink(responses, wanted.size());
    Map<Member, Set<Integer>> byOwner = new HashMap<>();
    for (int rangeId : wanted) {
      RangeOwners.serving(view, rangeId)
          .ifPresentOrElse(
              owner -> byOwner.computeIfAbsent(owner, absent -> new TreeSet<>()).add(rangeId),
              () -> sink.accept(problem(rangeId, "", "no shard is serving the range")));
    }
    List<CompletableFuture<@Nullable Void>> owners = new ArrayList<>();
    byOwner.forEach((owner, owned) ->
        owners.add(
            Blocking.forkAction(
                owner.getId().equals(shardId)
                    ? () -> verifyHere(owned, sink)
                    : () -> verifyAt(owner, owned, parts, sink))));
    Blocking.awaitAll(owners);
  }

  private Set<Integer> wanted(VerifyRangesRequest request) {
    Set<Integer> wanted = new TreeSet<>(request.getRangeIdsList());
    for (int rangeId : wanted) {
      RangeOwners.checkRange(rangeId, ranges.rangeCount());
    }
    for (int rangeId = 0;
        request.getRangeIdsCount() == 0 && rangeId < ranges.rangeCount();
        rangeId++) {
      wanted.add(rangeId);
    }
    return wanted;
  }

  private static Consumer<RangeVerification> sink(
      ResponseWriter<VerifyRangesResponse> responses, int total) {
    return range ->
        responses.sendProgress(
            VerifyRangesResponse.newBuilder().setRangesTotal(total).setRange(range).build());
  }

  private void verifyHere(Set<Integer> rangeIds, Consumer<RangeVerification> sink) {
    for (int rangeId : rangeIds) {
      Blocking.checkCancelled();
      sink.accept(verify(rangeId));
    }
  }

  private RangeVerification verify(int rangeId) {
    try {
      return ranges
          .find(rangeId)
          .map(range -> await(ranges.audit().verify(range)))
          .map(found -> AuditMessages.verification(shardId, found))
          .orElseGet(() -> problem(rangeId, shardId, "the owner is not serving the range"));
    } catch (RuntimeException | Error failure) {
      Blocking.checkCancelled();
      log.warn("range {}: verification failed", rangeId, failure);
      return problem(rangeId, shardId, String.valueOf(Errors.unwrap(failure).getMessage()));
    }
  }

  private static void verifyAt(
      Member owner,
      Set<Integer> rangeIds,
      PartStreams<VerifyRangesRequest, VerifyRangesResponse> parts,
      Consumer<RangeVerification> sink) {
    Set<Integer> remaining = new TreeSet<>(rangeIds);
    String problem = "the owner returned no result for the range";
    try {
      parts.read(
          owner,
          VerifyRangesRequest.newBuilder().addAllRangeIds(rangeIds).build(),
          message -> {
            if (remaining.remove(message.getRange().getRangeId())) {
              sink.accept(message.getRange());
            }
          });
    } catch (StatusRuntimeException failure) {
      log.info("{}: the verification request failed ({})", owner.getId(), failure.toString());
      boolean unreached = Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED;
      problem = unreached ? "the owner did not respond" : String.valueOf(failure.getMessage());
    }
    for (int rangeId : remaining) {
      sink.accept(problem(rangeId, owner.getId(), problem));
    }
  }

  private static RangeVerification problem(int rangeId, String owner, String problem) {
    return RangeVerification.newBuilder()
        .setRangeId(rangeId)
        .setOwner(owner)
        .setProblem(problem)
        .build();
  }
}
