package org.tallyring.shardserver.write;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRecoveredRequest;
import org.tallyring.proto.v1.RecordRecoveredResponse;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.RangeOwners;

/**
 * Routes a batch to its range's owner: this shard, a neighbour (another shard in the same process)
 * or a remote shard. Rejections are returned as responses; a future fails only on a bug.
 */
public final class BatchRouter {

  private final int rangeCount;
  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final Forwarding forwarding;
  private final NamespaceDirectory namespaces;
  private final ShardMeters meters;
  private volatile List<BatchRouter> neighbours = List.of();

  public BatchRouter(
      int rangeCount,
      ShardRanges ranges,
      RangeOwners owners,
      Forwarding forwarding,
      NamespaceDirectory namespaces,
      ShardMeters meters) {
    this.rangeCount = rangeCount;
    this.ranges = ranges;
    this.owners = owners;
    this.forwarding = forwarding;
    this.namespaces = namespaces;
    this.meters = meters;
  }

  /** Sets the other shards in this process, whose ranges then receive batches directly. */
  public void setColocated(List<BatchRouter> neighbours) {
    this.neighbours = List.copyOf(neighbours);
  }

  /**
   * Parses a batch from a stream.
   *
   * @param bytes a serialized RecordBatch
   * @throws io.grpc.StatusRuntimeException if it is malformed. This ends the stream, because no
   *     response could identify the batch
   */
  static ReceivedBatch parse(ByteString bytes) {
    try {
      return ReceivedBatch.read(bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_BATCH,
          "batch",
          "batch: "
              + bytes.size()
              + " bytes (expected: a RecordBatch; "
              + malformed.getMessage()
              + ")");
    }
  }

  /**
   * Whether {@link #route} queues the batch on its range's loop before it returns, which preserves
   * order. It does not if the batch must be forwarded, or its namespace is missing from the latest
   * view and must be looked up.
   */
  boolean routesSynchronously(ReceivedBatch batch) {
    return find(batch.rangeId()).isPresent()
        && namespaces.isKnown(batch.namespace(), batch.metrics());
  }

  /** Routes a batch from a producer. */
  CompletableFuture<RecordStreamResponse> route(
      ByteString session, ReceivedBatch batch, Sender sender) {
    if (batch.recovered()) {
      return rejected(
          session,
          batch,
          Errors.invalid(
              ErrorReason.ERROR_REASON_BAD_BATCH,
              "recovered",
              "recovered: set (expected: only in AdminService.RecordRecovered)"));
    }
    return route(session, batch, sender, true);
  }

  /** Routes a recovered batch from an admin, and fails unless it is applied. */
  public CompletableFuture<RecordRecoveredResponse> recover(RecordRecoveredRequest request) {
    ReceivedBatch batch = parse(request.getBatch());
    // The caller is authorized only for the namespace of the request.
    if (!batch.recovered() || !batch.namespace().equals(request.getNamespace())) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_BATCH,
          "batch",
          "batch: a batch must have `recovered`, and the namespace of its request");
    }

    return route(request.getSessionId(), batch, Sender.NEVER_LEAVES, true)
        .thenApply(response -> {
          if (response.hasError()) {
            throw Errors.fromProto(response.getError());
          }
          return RecordRecoveredResponse.newBuilder()
              .addAllDuplicateRows(response.getDuplicateRowsList())
              .build();
        });
  }

  /** Routes a batch from another shard, without forwarding it again. */
  CompletableFuture<RecordStreamResponse> receiveForwarded(
      ByteString session, ReceivedBatch batch, Sender sender) {
    return route(session, batch, sender, false);
  }

  private CompletableFuture<RecordStreamResponse> route(
      ByteString session, ReceivedBatch batch, Sender sender, boolean forward) {
    int rangeId = batch.rangeId();
    if (rangeId < 0 || rangeId >= rangeCount) {
      return rejected(session, batch, RangeOwners.noSuchRange(rangeId, rangeCount));
    }
    Optional<RangeHandle> held = find(rangeId);
    if (held.isPresent()) {
      return namespaces
          .find(batch.namespace(), batch.metrics())
          .thenCompose(namespace -> submit(held.get(), session, batch, namespace, sender))
          .exceptionallyCompose(failure -> rejected(session, batch, Errors.unwrap(failure)));
    }
    if (!forward) {
      return refused(session, batch, owners.notOwner(rangeId));
    }
    if (sender.hasLeft()) {
      return CompletableFuture.completedFuture(
          withBatchId(session, batch, BatchResponses.senderLeft()));
    }
    return owners
        .peerServing(rangeId)
        .map(owner -> forward(owner, session, batch, sender))
        .orElseGet(() -> refused(session, batch, RangeOwners.unavailable(rangeId)));
  }

  /** During a hand-off two shards hold a range, and at most one of them serves it. */
  private Optional<RangeHandle> find(int rangeId) {
    for (BatchRouter neighbour : neighbours) {
      Optional<RangeHandle> held = neighbour.ranges.find(rangeId);
      if (held.isPresent() && held.get().state() == RangeState.SERVING) {
        return held;
      }
    }
    return ranges.find(rangeId);
  }

  private static CompletableFuture<RecordStreamResponse> submit(
      RangeHandle range,
      ByteString session,
      ReceivedBatch batch,
      NamespaceDefinition namespace,
      Sender sender) {
    CompletableFuture<RecordStreamResponse> response = new CompletableFuture<>();
    range.submit(new Submission(session, batch, namespace, sender, response::complete));
    return batch.blind() ? response.thenApply(BatchRouter::withoutCounts) : response;
  }

  /** A retry gets the stored response to its first attempt, which may not have been blind. */
  private static RecordStreamResponse withoutCounts(RecordStreamResponse response) {
    RecordStreamResponse.Builder blind = response.toBuilder().clearResults();
    RowResults results = response.getResults();
    if (results.hasRequestContext()) {
      blind.getResultsBuilder().setRequestContext(results.getRequestContext());
    }
    results.getDuplicateRowsList().forEach(row -> blind.getResultsBuilder().addDuplicateRows(row));
    ErrorReason below = ErrorReason.ERROR_REASON_BELOW_MINIMUM;
    if (response.getInvalidRowReasonsList().contains(below)) {
      blind.setError(
          Errors.toProto(
              Errors.of(
                  Errors.codeOfRejection(below),
                  below,
                  "an earlier attempt was rejected by a minimum")));
    }
    return blind.build();
  }

  private CompletableFuture<RecordStreamResponse> forward(
      Member owner, ByteString session, ReceivedBatch batch, Sender sender) {
    return forwarding
        .send(owner.getAddress(), session, batch, sender.deadline())
        .thenApply(response -> withBatchId(session, batch, response));
  }

  /** As {@link #refused}, for a batch that no range will see and meter. */
  private CompletableFuture<RecordStreamResponse> rejected(
      ByteString session, ReceivedBatch batch, Throwable error) {
    meters.rejected(Errors.reasonOf(Errors.toProto(error)), batch.increments());
    return refused(session, batch, error);
  }

  /** The response that rejects a batch without applying any of it. */
  static CompletableFuture<RecordStreamResponse> refused(
      ByteString session, ReceivedBatch batch, Throwable error) {
    return CompletableFuture.completedFuture(
        withBatchId(session, batch, BatchResponses.refused(error)));
  }

  private static RecordStreamResponse withBatchId(
      ByteString session, ReceivedBatch batch, RecordStreamResponse.Builder response) {
    return response
        .setSessionId(session)
        .setRangeId(batch.rangeId())
        .setSequence(batch.sequence())
        .build();
  }
}
