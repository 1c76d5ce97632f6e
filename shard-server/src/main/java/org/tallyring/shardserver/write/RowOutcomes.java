package org.tallyring.shardserver.write;

import com.google.common.collect.Iterables;
import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;

/**
 * Collects the outcome of each increment of a request, and reports them as a response or as an
 * error with a summary of the counted rows. Not thread-safe.
 */
final class RowOutcomes {

  /** The maximum number of failures that a response describes. */
  private static final int MAX_DESCRIBED_FAILURES = 100;

  /**
   * The limit on an error's message and details on the wire. By default, nginx replaces a response
   * with over 4 KiB of headers by a retryable 502. The rest of that is left for other headers. The
   * two bitmaps of the largest request take 3,334 bytes.
   */
  private static final int MAX_ERROR_BYTES = 3_750;

  /** A message is shortened to leave room for the summary, but not below this. */
  private static final int MIN_MESSAGE_BYTES = 16;

  private final RowOutcome[] outcomes;
  private final ErrorReason[] reasons;
  private final Map<Integer, String> messages = new HashMap<>();
  private final Set<Integer> empty;
  private @Nullable Status error;
  private boolean hadPartialAttempt;

  /** Empty unless the request has quotas or returns counts. */
  private final List<RowCount> counts;

  /** The {@code empty} increments add nothing, so they are not left out with others. */
  RowOutcomes(RecordRequest request, Set<Integer> empty) {
    this.empty = empty;
    int rows = request.getIncrementsCount();
    boolean hasCounts =
        request.getReturnCounts()
            || Iterables.any(request.getIncrementsList(), Increment::hasLimited);
    counts =
        new ArrayList<>(Collections.nCopies(hasCounts ? rows : 0, RowCount.getDefaultInstance()));
    outcomes = new RowOutcome[rows];
    reasons = new ErrorReason[rows];
    Arrays.fill(outcomes, RowOutcome.ROW_OUTCOME_UNSPECIFIED);
    Arrays.fill(reasons, ErrorReason.ERROR_REASON_UNSPECIFIED);
  }

  /** Marks an increment as counted. */
  void count(int row, boolean duplicate) {
    outcomes[row] = duplicate ? RowOutcome.ROW_OUTCOME_DUPLICATE : RowOutcome.ROW_OUTCOME_APPLIED;
  }

  void setCount(int row, RowCount count) {
    if (!counts.isEmpty()) {
      counts.set(row, count);
    }
  }

  /** Whether an increment has counted, and no range has returned its count. */
  boolean lacksCount(int row) {
    return (outcomes[row] == RowOutcome.ROW_OUTCOME_APPLIED
            || outcomes[row] == RowOutcome.ROW_OUTCOME_DUPLICATE)
        && !counts.get(row).hasCount();
  }

  /** Makes the client retry increments that added nothing, because their counts are missing. */
  void leaveOut(List<Integer> rows, Status cause) {
    fail(cause);
    for (int row : rows) {
      outcomes[row] = RowOutcome.ROW_OUTCOME_LEFT_OUT;
      reasons[row] = Errors.reasonOf(cause);
      messages.put(row, cause.getMessage());
    }
  }

  /** Marks an increment as rejected for a reason of its own. */
  void reject(int row, ErrorReason reason, String message) {
    outcomes[row] = RowOutcome.ROW_OUTCOME_REJECTED;
    reasons[row] = reason;
    messages.put(row, message);
  }

  /** Sets the outcome of those given rows that have none yet. */
  void settle(Collection<Integer> rows, RowOutcome outcome, Status cause) {
    ErrorReason reason = Errors.reasonOf(cause);
    for (int row : rows) {
      if (isKnown(row)) {
        continue;
      }
      if (outcome == RowOutcome.ROW_OUTCOME_LEFT_OUT && empty.contains(row)) {
        count(row, false);
      } else {
        outcomes[row] = outcome;
        reasons[row] = reason;
        messages.put(row, cause.getMessage());
      }
    }
  }

  /** Sets the outcome of all rows that have none yet. */
  void settleOthers(RowOutcome outcome, Status cause) {
    settle(IntStream.range(0, outcomes.length).boxed().toList(), outcome, cause);
  }

  /** Sets the error of the whole call. The first error wins. */
  void fail(Status cause) {
    if (error == null) {
      error = cause;
    }
  }

  /** Makes the first rejection, if there is one, the error of the whole call. */
  void failIfRejected() {
    int row = Arrays.asList(outcomes).indexOf(RowOutcome.ROW_OUTCOME_REJECTED);
    if (row >= 0) {
      String message = messages.getOrDefault(row, "");
      fail(Errors.toProto(Errors.of(Errors.codeOfRejection(reasons[row]), reasons[row], message)));
    }
  }

  void notePartialAttempt() {
    hadPartialAttempt = true;
  }

  /** Whether an earlier attempt was partial, and so may have counted rows that this one skips. */
  boolean hadPartialAttempt() {
    return hadPartialAttempt;
  }

  /** The error of the whole call; null if all increments count. */
  @Nullable Status error() {
    return error;
  }

  boolean areAllKnown() {
    return countOf(RowOutcome.ROW_OUTCOME_UNSPECIFIED) == 0;
  }

  boolean isKnown(int row) {
    return outcomes[row] != RowOutcome.ROW_OUTCOME_UNSPECIFIED;
  }

  /**
   * Builds the response.
   *
   * @param byRow whether the client requested per-row outcomes
   * @throws StatusRuntimeException if {@code byRow} is false and some increments do not count or
   *     are in doubt
   */
  RecordResponse response(boolean byRow) {
    Status failure = error;
    if (failure != null && !byRow) {
      throw failure(failure);
    }
    RecordResponse.Builder response =
        RecordResponse.newBuilder()
            .setApplied(countOf(RowOutcome.ROW_OUTCOME_APPLIED))
            .setDuplicate(countOf(RowOutcome.ROW_OUTCOME_DUPLICATE))
            .addAllCounts(counts);
    if (!byRow) {
      return response.build();
    }
    response
        .setRejected(countOf(RowOutcome.ROW_OUTCOME_REJECTED))
        .setLeftOut(countOf(RowOutcome.ROW_OUTCOME_LEFT_OUT))
        .setInDoubt(countOf(RowOutcome.ROW_OUTCOME_IN_DOUBT))
        .addAllOutcomes(List.of(outcomes));
    if (failure != null || response.getRejected() > 0) {
      response.addAllReasons(List.of(reasons)).addAllFailures(failures());
    }
    if (failure != null) {
      response.setError(failure);
    }
    return response.build();
  }

  private int countOf(RowOutcome outcome) {
    int count = 0;
    for (RowOutcome each : outcomes) {
      count += each == outcome ? 1 : 0;
    }
    return count;
  }

  /** Lists rejected rows first, because the client must act on them. */
  private List<RowFailure> failures() {
    List<RowFailure> failures = new ArrayList<>();
    for (RowOutcome outcome :
        List.of(
            RowOutcome.ROW_OUTCOME_REJECTED,
            RowOutcome.ROW_OUTCOME_IN_DOUBT,
            RowOutcome.ROW_OUTCOME_LEFT_OUT)) {
      for (int row = 0; row < outcomes.length && failures.size() < MAX_DESCRIBED_FAILURES; row++) {
        if (outcomes[row] == outcome) {
          failures.add(
              RowFailure.newBuilder()
                  .setRow(row)
                  .setOutcome(outcome)
                  .setReason(reasons[row])
                  .setMessage(messages.getOrDefault(row, ""))
                  .build());
        }
      }
    }
    return failures;
  }

  /** Builds an error whose details say which rows were counted anyway. */
  StatusRuntimeException failure(Status cause) {
    return Errors.fromProto(withSummary(cause));
  }

  private Status withSummary(Status failure) {
    RecordSummary.Builder summary =
        RecordSummary.newBuilder()
            .setApplied(countOf(RowOutcome.ROW_OUTCOME_APPLIED))
            .setDuplicate(countOf(RowOutcome.ROW_OUTCOME_DUPLICATE))
            .setRejected(countOf(RowOutcome.ROW_OUTCOME_REJECTED))
            .setLeftOut(countOf(RowOutcome.ROW_OUTCOME_LEFT_OUT))
            .setInDoubt(countOf(RowOutcome.ROW_OUTCOME_IN_DOUBT))
            .setCountedRows(
                rows(outcome ->
                    outcome == RowOutcome.ROW_OUTCOME_APPLIED
                        || outcome == RowOutcome.ROW_OUTCOME_DUPLICATE))
            .setInDoubtRows(rows(RowOutcome.ROW_OUTCOME_IN_DOUBT::equals));
    Status reported = failure;
    for (int bytes = failure.getMessageBytes().size() / 2;
        bytes >= MIN_MESSAGE_BYTES && bytesOnTheWire(reported, summary) > MAX_ERROR_BYTES;
        bytes /= 2) {
      reported =
          failure.toBuilder().setMessage(Errors.truncated(failure.getMessage(), bytes)).build();
    }
    for (RowFailure row : failures()) {
      summary.addFailures(row);
      if (bytesOnTheWire(reported, summary) > MAX_ERROR_BYTES) {
        summary.removeFailures(summary.getFailuresCount() - 1);
        break;
      }
    }
    return reported.toBuilder().addDetails(Any.pack(summary.build())).build();
  }

  private ByteString rows(Predicate<RowOutcome> chosen) {
    BitSet rows = new BitSet();
    for (int row = 0; row < outcomes.length; row++) {
      rows.set(row, chosen.test(outcomes[row]));
    }
    return ByteString.copyFrom(rows.toByteArray());
  }

  /**
   * The message is sent twice: percent-encoded, at up to three characters per byte, and inside the
   * Base64-encoded details.
   */
  private static int bytesOnTheWire(Status status, RecordSummary.Builder summary) {
    int message = 0;
    for (byte b : status.getMessageBytes()) {
      message += b >= ' ' && b < '~' && b != '%' ? 1 : 3;
    }
    int details =
        status.toBuilder().addDetails(Any.pack(summary.build())).build().getSerializedSize();
    return message + (details + 2) / 3 * 4;
  }
}
