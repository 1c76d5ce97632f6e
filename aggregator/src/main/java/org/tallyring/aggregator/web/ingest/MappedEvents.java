package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.RowParser;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;

/**
 * Collects the mapped rows of one request as increments.
 *
 * <p>The counts and quotas of the response have one entry per row, and null for an ignored event.
 */
final class MappedEvents implements RowParser.Sink {

  private final SentEvents.Builder sent = new SentEvents.Builder();
  private int index;
  private String prefix = "";
  private @Nullable JsonNode quota;

  /**
   * Starts the rows of the next object.
   *
   * @param quotaFields the object that has its quota; null for none
   */
  void begin(int objectIndex, boolean alone, @Nullable JsonNode quotaFields) {
    index = objectIndex;
    prefix = alone ? "" : "[" + objectIndex + "].";
    quota = quotaFields;
  }

  @Override
  public boolean accept(InputRow row) {
    Increment.Builder increment =
        Increment.newBuilder()
            .setKey(ByteString.copyFrom(row.key()))
            .setUser(ByteString.copyFrom(row.user()))
            .putAllLabels(row.labels());
    if (row.timeMillis() != null) {
      increment.setEventTimeMillis(row.timeMillis());
    }
    if (row.sampleWeight() != 1) {
      increment.setSampleWeight(row.sampleWeight());
    }
    if (row.eventId() != null) {
      increment.setEventId(ByteString.copyFrom(row.eventId()));
    }
    sent.add(index, () -> withAmounts(increment, row.amounts()).build());
    return true;
  }

  private Increment.Builder withAmounts(
      Increment.Builder increment, List<InputRow.Amount> amounts) {
    InputRow.Amount first = amounts.get(0);
    if (quota != null && amounts.size() > 1) {
      throw EventsDocument.bad(
          ErrorReason.ERROR_REASON_BAD_QUOTA,
          prefix + "maximum",
          "cannot be used with several amounts");
    }
    if (quota != null) {
      EventAmounts fields = new EventAmounts(prefix, quota);
      return increment
          .setMetric(first.metric())
          .setDelta(0)
          .setLimited(first.isMapped() ? fields.limited(first.number()) : fields.limited());
    }
    if (!first.isMapped()) {
      return Decimals.setDelta(increment.setMetric(first.metric()), first.number());
    }
    amounts.forEach(
        amount -> increment.putAmounts(amount.metric(), Decimals.amount(amount.number())));
    return increment.setDelta(0);
  }

  @Override
  public void reject(long line, ErrorReason reason, String message) {
    sent.add(
        index,
        () -> {
          throw Errors.invalid(
              reason,
              prefix + message.split(":", 2)[0],
              prefix + ForeignEvents.withParameterNames(message));
        });
  }

  /** Replaces the rows of the current object with one rejection. */
  void rejectObject(String message) {
    sent.removeObject(index);
    reject(index, ErrorReason.ERROR_REASON_BAD_PARAMETER, message);
  }

  /** The increments of a request that had this many objects. */
  SentEvents finish(int objects) {
    return sent.build(objects, null);
  }
}
