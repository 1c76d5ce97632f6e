package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestErrors;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;

/**
 * Builds the response to a write: {@code {applied, duplicate}} on success, otherwise the standard
 * error document with the outcome counts and the events that were not counted.
 */
final class RecordedEvents {

  private static final String REASON_PREFIX = "ERROR_REASON_";
  private static final String OUTCOME_PREFIX = "ROW_OUTCOME_";
  private static final Pattern INCREMENT =
      Pattern.compile(
          "(?<=^increments\\[|^skipped because another increment was rejected: increments\\[)\\d{1,4}(?=])");

  private final Reply reply;
  private final SentEvents sent;
  private final boolean partial;
  private final boolean returnsCounts;

  /**
   * @param partial whether the rows include the duplicates
   */
  RecordedEvents(Reply reply, SentEvents sent, boolean partial, boolean returnsCounts) {
    this.reply = reply;
    this.sent = sent;
    this.partial = partial;
    this.returnsCounts = returnsCounts;
  }

  /** Converts a shard's response. */
  RestResponse of(RecordResponse result) {
    if (!result.hasError()) {
      ObjectNode document = Json.object();
      putSuccessCounts(document, result.getApplied(), result.getDuplicate());
      if (sent.ignored() > 0) {
        document.put("ignored", sent.ignored());
      }
      if (partial || result.getRejected() > 0) {
        document.put("rejected", result.getRejected());
        addRows(document.putArray("rows"), result, sent.indexes(), partial);
      }
      putCounts(document, result);
      return RestResponse.of(200, RestResponse.JSON, reply.bytes(document));
    }
    long wait = longestWait(result);
    RestResponse error =
        RestErrors.of(
            Errors.fromProto(result.getError()),
            document -> {
              document.put(
                  "message", renumbered(document.path("message").asText(), sent.indexes()));
              putSuccessCounts(document, result.getApplied(), result.getDuplicate());
              putFailureCounts(
                  document, result.getRejected(), result.getLeftOut(), result.getInDoubt());
              addRows(document.putArray("rows"), result, sent.indexes(), partial);
              putCounts(document, result);
              putWait(document, wait);
            });
    return wait > 0 ? error.with("retry-after", Long.toString((wait + 999) / 1_000)) : error;
  }

  /** Other errors have their own retry delay. */
  private static long longestWait(RecordResponse result) {
    return Errors.reasonOf(result.getError()) == ErrorReason.ERROR_REASON_ABOVE_MAXIMUM
        ? result.getCountsList().stream()
            .map(RowCount::getRetryAfterMillis)
            .max(Long::compareUnsigned)
            .orElse(0L)
        : 0;
  }

  private static void putWait(ObjectNode object, long millis) {
    if (millis != 0) {
      object.put("retry_after_ms", millis == QuotaResults.NEVER ? null : Long.valueOf(millis));
    }
  }

  /**
   * Adds arrays with one element per event, which is null if the event has none. An event with line
   * items has one for each, and {@code indexes} then gives the event of every element.
   */
  private void putCounts(ObjectNode document, RecordResponse result) {
    if (!returnsCounts && result.getCountsCount() == 0) {
      return;
    }
    ListMultimap<Integer, RowCount> byEvent = MultimapBuilder.treeKeys().arrayListValues().build();
    for (int row = 0; row < result.getCountsCount(); row++) {
      byEvent.put(sent.indexes().get(row), result.getCounts(row));
    }
    for (int index = 0; index < sent.objects(); index++) {
      if (!byEvent.containsKey(index)) {
        byEvent.put(index, RowCount.getDefaultInstance());
      }
    }
    if (byEvent.size() > sent.objects()) {
      ArrayNode indexes = document.putArray("indexes");
      byEvent.forEach((index, count) -> indexes.add(index));
    }
    Collection<RowCount> elements = byEvent.values();
    if (returnsCounts) {
      ArrayNode counts = document.putArray("counts");
      elements.forEach(row ->
          counts.addPOJO(row.hasCount() ? Decimals.of(row.getCount(), row.getScale()) : null));
    }
    if (elements.stream().anyMatch(RowCount::hasRemaining)) {
      ArrayNode quotas = document.putArray("quotas");
      for (RowCount row : elements) {
        if (row.hasRemaining()) {
          putQuota(quotas.addObject(), row, row.getScale());
        } else {
          quotas.addNull();
        }
      }
    }
  }

  private static void putQuota(ObjectNode quota, RowCount row, int scale) {
    Instant reset = Instant.ofEpochMilli(ProtoTimes.millis(row.getResetTime()));
    quota
        .putPOJO("count", Decimals.of(row.getCount(), scale))
        .putPOJO("remaining", Decimals.of(row.getRemaining(), scale))
        .put("reset", row.hasResetTime() ? reset.toString() : null);
    putWait(quota, row.getRetryAfterMillis());
    if (row.getLimitsCount() > 0) {
      ArrayNode limits = quota.put("tightest", row.getTightest()).putArray("limits");
      row.getLimitsList().forEach(limit -> putQuota(limits.addObject(), limit, scale));
    }
    if (!row.getWarning().isEmpty()) {
      quota.put("warning", row.getWarning());
    }
  }

  /** Builds the response to a request that was rejected before any event was sent to a shard. */
  static RestResponse nothing(Throwable rejection) {
    return RestErrors.of(rejection, document -> putSuccessCounts(document, 0, 0));
  }

  /**
   * Builds the response to a failed shard call. If the error has no summary, as after a lost
   * connection, the outcome is unknown and no counts are reported.
   */
  static RestResponse failure(Throwable failure) {
    for (Any detail : Errors.toProto(failure).getDetailsList()) {
      if (!detail.is(RecordSummary.class)) {
        continue;
      }
      try {
        RecordSummary summary = detail.unpack(RecordSummary.class);
        return RestErrors.of(
            failure,
            document -> {
              putSuccessCounts(document, summary.getApplied(), summary.getDuplicate());
              putFailureCounts(
                  document, summary.getRejected(), summary.getLeftOut(), summary.getInDoubt());
            });
      } catch (InvalidProtocolBufferException corrupt) {
        break;
      }
    }
    return RestErrors.of(failure, document -> {});
  }

  private static void putSuccessCounts(ObjectNode document, int applied, int duplicate) {
    document.put("applied", Integer.toUnsignedLong(applied));
    document.put("duplicate", Integer.toUnsignedLong(duplicate));
  }

  private static void putFailureCounts(
      ObjectNode document, int rejected, int leftOut, int inDoubt) {
    document.put("rejected", Integer.toUnsignedLong(rejected));
    document.put("left_out", Integer.toUnsignedLong(leftOut));
    document.put("in_doubt", Integer.toUnsignedLong(inDoubt));
  }

  /** Lists the events that were not counted or are in doubt. Only the first ones have messages. */
  private static void addRows(
      ArrayNode rows, RecordResponse result, List<Integer> indexes, boolean withDuplicates) {
    Map<Integer, String> messages = new HashMap<>();
    for (RowFailure failure : result.getFailuresList()) {
      messages.put(failure.getRow(), failure.getMessage());
    }
    for (int row = 0; row < result.getOutcomesCount(); row++) {
      RowOutcome outcome = result.getOutcomes(row);
      if (outcome == RowOutcome.ROW_OUTCOME_APPLIED
          || (outcome == RowOutcome.ROW_OUTCOME_DUPLICATE && !withDuplicates)) {
        continue;
      }
      ObjectNode event = rows.addObject();
      event.put("index", indexes.get(row));
      event.put("outcome", name(outcome.name(), OUTCOME_PREFIX).toLowerCase(Locale.ROOT));
      if (outcome == RowOutcome.ROW_OUTCOME_DUPLICATE) {
        continue;
      }
      ErrorReason reason =
          row < result.getReasonsCount()
              ? result.getReasons(row)
              : ErrorReason.ERROR_REASON_UNSPECIFIED;
      event.put("reason", name(reason.name(), REASON_PREFIX));
      String message = messages.get(row);
      if (message != null) {
        event.put("message", renumbered(message, indexes));
      }
    }
  }

  /** The shard numbers only the increments that it was sent. */
  private static String renumbered(String message, List<Integer> indexes) {
    return INCREMENT
        .matcher(message)
        .replaceFirst(row -> indexes.get(Integer.parseInt(row.group())).toString());
  }

  /**
   * Strips an enum constant's prefix. A value from a newer release is UNRECOGNIZED, which has none.
   */
  private static String name(String constant, String prefix) {
    return constant.startsWith(prefix) ? constant.substring(prefix.length()) : constant;
  }
}
