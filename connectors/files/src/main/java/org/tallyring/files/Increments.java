package org.tallyring.files;

import com.google.common.collect.Lists;
import java.math.BigDecimal;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.mapping.InputRow;

/** Converts mapped rows for the client library. */
final class Increments {

  private Increments() {}

  /**
   * Converts a row.
   *
   * @param defaultTimeMillis the event time if the row has none; null for the current time
   */
  static Increment of(InputRow row, NamespaceMetrics metrics, @Nullable Long defaultTimeMillis) {
    InputRow.Amount first = row.amounts().get(0);
    Increment.Builder builder;
    if (row.amounts().size() > 1) {
      builder = Increment.forKey(row.key());
      row.amounts().forEach(amount -> builder.amount(amount.metric(), amount.minorUnits()));
    } else if (first.isValue()) {
      builder = Increment.builder(first.metric(), row.key()).value(first.minorUnits());
    } else {
      builder = Increment.builder(first.metric(), row.key()).delta(first.minorUnits());
    }
    Long time = row.timeMillis() == null ? defaultTimeMillis : row.timeMillis();
    if (time != null) {
      builder.eventTimeMillis(time);
    }
    if (row.eventId() != null) {
      builder.eventId(row.eventId());
    }
    row.labels().forEach(builder::label);
    builder.assuming(Lists.transform(row.amounts(), each -> metrics.definition(each.metric())));
    return builder.user(row.user()).sampleWeight(row.sampleWeight()).build();
  }

  /** Describes a converted row for a message, with amounts as its input had them. */
  static String describe(Increment increment, NamespaceMetrics metrics) {
    BiFunction<String, Number, BigDecimal> decimal =
        (metric, units) ->
            BigDecimal.valueOf(units.longValue(), metrics.definition(metric).getScale());
    Increment.Builder shown;
    if (!increment.amounts().isEmpty()) {
      shown = Increment.forKey(increment.keyBytes());
      increment
          .amounts()
          .forEach((metric, units) -> shown.amount(metric, decimal.apply(metric, units)));
    } else {
      BigDecimal number = decimal.apply(increment.metric(), increment.delta());
      Increment.Builder single = Increment.builder(increment.metric(), increment.keyBytes());
      shown = increment.isValue() ? single.value(number) : single.delta(number);
    }
    increment.eventTimeMillis().ifPresent(shown::eventTimeMillis);
    Stream.ofNullable(increment.eventId()).forEach(shown::eventId);
    increment.labels().forEach(shown::label);
    return shown.user(increment.user()).build().toString();
  }
}
