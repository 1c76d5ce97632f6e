package org.tallyring.shardserver.ownership;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * Repeats the rejection of a retry for an earlier attempt of the same batch that arrives after it.
 *
 * <p>A rejection of rows can depend on state that changes, such as stock or free memory. The
 * producer reports those rows as failed and sends the others in a new session, so an attempt that a
 * paused shard forwards later must not be admitted. Rejections are not journaled: they last while
 * this shard owns the range.
 */
final class FinalRejections {

  private static final int MAX_BYTES = 1 << 20;

  private record Attempt(ByteString session, long sequence) {}

  private final Cache<Attempt, RecordStreamResponse> responses =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumWeight(MAX_BYTES)
          .<Attempt, RecordStreamResponse>weigher(
              (attempt, response) -> response.getSerializedSize())
          .build();

  /** The final rejection of another attempt of the batch, or null. */
  @Nullable RecordStreamResponse of(Submission submission) {
    return responses.getIfPresent(attempt(submission));
  }

  /** The same submission, whose rejection is retained if the producer has asked for that. */
  Submission watched(Submission submission) {
    if (!submission.batch().rejectionIsFinal() || submission.sessionId().isEmpty()) {
      return submission;
    }
    return new Submission(
        submission.sessionId(),
        submission.batch(),
        submission.namespace(),
        response -> {
          if (response.getInvalidRowsCount() > 0) {
            responses.put(attempt(submission), response);
          }
          submission.reply().accept(response);
        });
  }

  private static Attempt attempt(Submission submission) {
    return new Attempt(submission.sessionId(), submission.batch().sequence());
  }
}
