package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;

/**
 * What the sender of events is told: {@code {applied, duplicate}} if all count, else the error of
 * any other path with what counts beside it, and each event that does not.
 */
final class RecordedEvents {

  private static final String REASON_PREFIX = "ERROR_REASON_";
  private static final String OUTCOME_PREFIX = "ROW_OUTCOME_";

  private RecordedEvents() {}

  /** The answer to what a shard has answered. */
  static CompletableFuture<HttpResponse> of(
      ServiceRequestContext context, RecordResponse answer, SentEvents sent) {
    if (!answer.hasError()) {
      ObjectNode document = Json.object();
      countEach(document, answer.getApplied(), answer.getDuplicate());
      if (sent.ignored() > 0) {
        document.put("ignored", sent.ignored());
      }
      if (answer.getRejected() > 0) {
        document.put("rejected", answer.getRejected());
        addRows(document.putArray("rows"), answer, sent.places());
      }
      return CompletableFuture.completedFuture(Json.response(HttpStatus.OK, document));
    }
    return error(
        context,
        Errors.fromProto(answer.getError()),
        document -> {
          countEach(document, answer.getApplied(), answer.getDuplicate());
          countOthers(document, answer.getRejected(), answer.getLeftOut(), answer.getInDoubt());
          addRows(document.putArray("rows"), answer, sent.places());
        });
  }

  /** The answer to a request none of whose events was sent to a shard. */
  static CompletableFuture<HttpResponse> nothing(
      ServiceRequestContext context, StatusRuntimeException refused) {
    return error(context, refused, document -> countEach(document, 0, 0));
  }

  /**
   * The answer to a call of a shard that failed as a whole. Without numbers nobody knows what
   * counts: the connection broke, for example.
   */
  static CompletableFuture<HttpResponse> failure(ServiceRequestContext context, Throwable failure) {
    for (Any detail : Errors.toProto(failure).getDetailsList()) {
      if (!detail.is(RecordSummary.class)) {
        continue;
      }
      try {
        RecordSummary summary = detail.unpack(RecordSummary.class);
        return error(
            context,
            failure,
            document -> {
              countEach(document, summary.getApplied(), summary.getDuplicate());
              countOthers(
                  document, summary.getRejected(), summary.getLeftOut(), summary.getInDoubt());
            });
      } catch (InvalidProtocolBufferException damaged) {
        break;
      }
    }
    return CompletableFuture.failedFuture(failure);
  }

  private static CompletableFuture<HttpResponse> error(
      ServiceRequestContext context, Throwable failure, Consumer<ObjectNode> recorded) {
    return new RestErrors()
        .onServiceException(context, failure)
        .aggregate()
        .thenApply(
            response -> {
              try {
                ObjectNode document = (ObjectNode) Json.read(response.content().array());
                recorded.accept(document);
                return HttpResponse.of(response.headers(), HttpData.wrap(Json.bytes(document)));
              } catch (IOException impossible) {
                throw new UncheckedIOException("an error's document is not JSON", impossible);
              }
            });
  }

  private static void countEach(ObjectNode document, int applied, int duplicate) {
    document.put("applied", Integer.toUnsignedLong(applied));
    document.put("duplicate", Integer.toUnsignedLong(duplicate));
  }

  private static void countOthers(ObjectNode document, int rejected, int leftOut, int inDoubt) {
    document.put("rejected", Integer.toUnsignedLong(rejected));
    document.put("left_out", Integer.toUnsignedLong(leftOut));
    document.put("in_doubt", Integer.toUnsignedLong(inDoubt));
  }

  /** The events that do not count, or may not; the first of them described. */
  private static void addRows(ArrayNode rows, RecordResponse answer, List<Integer> places) {
    Map<Integer, String> messages = new HashMap<>();
    for (RowFailure failure : answer.getFailuresList()) {
      messages.put(failure.getRow(), failure.getMessage());
    }
    for (int row = 0; row < answer.getOutcomesCount(); row++) {
      RowOutcome outcome = answer.getOutcomes(row);
      if (outcome == RowOutcome.ROW_OUTCOME_APPLIED
          || outcome == RowOutcome.ROW_OUTCOME_DUPLICATE) {
        continue;
      }
      ObjectNode event = rows.addObject();
      event.put("index", places.get(row));
      event.put("outcome", name(outcome.name(), OUTCOME_PREFIX).toLowerCase(Locale.ROOT));
      ErrorReason reason =
          row < answer.getReasonsCount()
              ? answer.getReasons(row)
              : ErrorReason.ERROR_REASON_UNSPECIFIED;
      event.put("reason", name(reason.name(), REASON_PREFIX));
      String message = messages.get(row);
      if (message != null) {
        event.put("message", message);
      }
    }
  }

  /** A constant as this API writes it; one of a later version is UNRECOGNIZED. */
  private static String name(String constant, String prefix) {
    return constant.startsWith(prefix) ? constant.substring(prefix.length()) : constant;
  }
}
