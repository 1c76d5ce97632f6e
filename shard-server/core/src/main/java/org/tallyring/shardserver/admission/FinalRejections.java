package org.tallyring.shardserver.admission;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.internal.v1.BatchRejected;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.engine.dryrun.DryRun;

/**
 * Repeats the rejection of a retry for every other attempt of the same batch. Belongs to the
 * range's loop.
 *
 * <p>A rejection of rows can depend on state that changes, such as stock or free memory. The
 * producer reports those rows as failed and sends the others in a new session, so an attempt that a
 * paused shard forwards later must not be admitted, by this owner or by a later one. The rejection
 * is therefore journaled before it is sent.
 */
final class FinalRejections {

  private record Attempt(ByteString session, long sequence, long fingerprint) {
    static Attempt of(Submission submission) {
      ReceivedBatch batch = submission.batch();
      // A request id belongs to its namespace.
      ByteString session =
          batch.requestFingerprint() == 0
              ? submission.sessionId()
              : submission.namespacedSessionId();
      return new Attempt(session, batch.sequence(), batch.requestFingerprint());
    }

    /** Whether the rejection is that of a later request, or of another with the same number. */
    boolean conflictsWith(BatchRejected rejection, long otherFingerprint) {
      long ahead =
          RequestIdentity.requestNumber(rejection.getSequence())
              - RequestIdentity.requestNumber(sequence);
      return ahead > 0
          || (ahead == 0
              && rejection.getRequestFingerprint() != fingerprint
              && rejection.getRequestFingerprint() != otherFingerprint);
    }
  }

  private final DryRun dryRun;
  private final WritePipeline pipeline;

  /** Rejections whose entries are in flight. Each completes with the response to send. */
  private final Map<Attempt, CompletableFuture<RecordStreamResponse>> inFlight = new HashMap<>();

  FinalRejections(DryRun dryRun, WritePipeline pipeline) {
    this.dryRun = dryRun;
    this.pipeline = pipeline;
  }

  /**
   * Rejects the batch if another attempt of it got a final rejection, and returns whether it did.
   */
  boolean repeat(Submission submission) {
    Attempt attempt = Attempt.of(submission);
    CompletableFuture<RecordStreamResponse> pending = inFlight.get(attempt);
    if (pending != null) {
      var _ = pending.thenAccept(response -> submission.respond(response.toBuilder()));
      return true;
    }
    BatchRejected stored =
        dryRun.finalRejection(attempt.session, attempt.sequence, attempt.fingerprint);
    if (stored != null
        && attempt.conflictsWith(stored, submission.batch().otherRequestFingerprint())) {
      submission.respond(BatchResponses.requestIdConflict());
      return true;
    }
    if (stored == null || stored.getSequence() != attempt.sequence) {
      return false;
    }
    submission.respond(decode(stored.getResponse()).toBuilder());
    return true;
  }

  /** The same submission, whose rejection becomes final if the producer has requested that. */
  Submission watched(Submission submission) {
    if (!submission.batch().rejectionIsFinal() || submission.sessionId().isEmpty()) {
      return submission;
    }
    return submission.replyingTo(response -> {
      if (response.getInvalidRowsCount() > 0) {
        reject(submission, withIncrements(response, submission.batch()));
      } else {
        submission.reply().accept(response);
      }
    });
  }

  /** Names the rejected increments of a request, because a retry may put them in other rows. */
  private RecordStreamResponse withIncrements(RecordStreamResponse response, ReceivedBatch batch) {
    try {
      BatchMarks parsed = BatchMarks.parseFrom(batch.bytes());
      List<Integer> indexes = parsed.getIncrementIndexesList();
      RecordStreamResponse.Builder named = response.toBuilder();
      if (!indexes.isEmpty()) {
        named.getResultsBuilder().setRequestContext(parsed.getRequestContext());
      }
      return named
          .addAllInvalidIncrements(
              response.getInvalidRowsList().stream()
                  .filter(row -> row < indexes.size())
                  .map(indexes::get)
                  .toList())
          .build();
    } catch (InvalidProtocolBufferException notFromAShard) {
      return response;
    }
  }

  private void reject(Submission submission, RecordStreamResponse response) {
    journal(Attempt.of(submission), submission.namespace().getUid(), response);
    repeat(submission);
  }

  private void journal(Attempt attempt, long namespaceUid, RecordStreamResponse response) {
    CompletableFuture<RecordStreamResponse> outcome = new CompletableFuture<>();
    inFlight.put(attempt, outcome);
    BatchRejected.Builder rejection =
        BatchRejected.newBuilder()
            // A view would retain the whole received message.
            .setSessionId(ByteString.copyFrom(attempt.session.toByteArray()))
            .setSequence(attempt.sequence)
            .setRequestFingerprint(attempt.fingerprint)
            .setNamespaceUid(namespaceUid)
            .setResponse(response.toByteString());
    var _ =
        pipeline
            .enqueue(JournalEntry.newBuilder().setBatchRejected(rejection).build())
            .whenComplete((applied, failure) -> {
              inFlight.remove(attempt);
              outcome.complete(
                  failure == null
                      ? response
                      : BatchResponses.inDoubt(
                              "ownership was lost before the rejection was durable")
                          .build());
            });
  }

  private static RecordStreamResponse decode(ByteString stored) {
    try {
      return RecordStreamResponse.parseFrom(stored);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the journal has a rejection that cannot be read", e);
    }
  }
}
