package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.topology.name.NameRules;

/**
 * Parses the numbers of an event: a delta with an optional quota, a value, or several amounts.
 *
 * @param prefix precedes the names of fields in error messages
 */
record EventAmounts(String prefix, JsonNode event) {

  private static final double EXACT_DOUBLE_LIMIT = 1L << 53;
  private static final List<String> LIMIT = List.of("maximum", "per", "last", "start", "end");

  /**
   * Whether an event of another format has a quota: a maximum with a period, alone or in {@code
   * limits}.
   *
   * @param mapped the fields that the mapping reads as amounts or as the time, which are the
   *     sender's data
   */
  static boolean hasQuota(JsonNode event, Set<String> mapped) {
    return Collections.disjoint(mapped, List.of("maximum", "per", "last"))
        && (isLimit(event, Collections.disjoint(mapped, List.of("start", "end")))
            || (event.path("limits").isArray()
                && Iterables.any(event.get("limits"), limit -> isLimit(limit, true))));
  }

  private static boolean isLimit(JsonNode object, boolean readsDates) {
    return object.hasNonNull("maximum")
        && (object.hasNonNull("per")
            || object.hasNonNull("last")
            || (readsDates && object.hasNonNull("start") && object.hasNonNull("end")));
  }

  void addTo(Increment.Builder increment) {
    JsonNode amounts = field("amounts");
    JsonNode value = field("value");
    JsonNode delta = field("delta");
    if (amounts != null) {
      exclude(
          "amounts", "metric", "delta", "value", "maximum", "per", "last", "start", "end",
          "limits");
      addAmounts(amounts, increment.setDelta(0));
    } else if (value != null) {
      exclude("value", "delta", "maximum", "per", "last", "start", "end", "limits");
      increment.setDelta(0).setValue(Decimals.amount(number("value", value)));
    } else if (field("limits") != null || LIMIT.stream().anyMatch(name -> field(name) != null)) {
      Stream.of("per", "last", "limits")
          .filter(name -> field(name) != null)
          .forEach(name -> exclude(name, "start", "end"));
      increment.setDelta(0).setLimited(limited());
    } else if (delta != null) {
      Decimals.setDelta(increment, delta(delta));
    }
    JsonNode weight = field("sample_weight");
    if (weight != null) {
      increment.setSampleWeight(
          parse(weight)
              .orElseThrow(() -> bad("sample_weight", weight, Sampling.WEIGHT_RULE))
              .doubleValue());
    }
  }

  private @Nullable JsonNode field(String name) {
    return EventsDocument.optionalField(event, name);
  }

  private @Nullable String text(String name) {
    JsonNode value = field(name);
    return value == null ? null : value.isValueNode() ? value.asText() : value.toString();
  }

  private void exclude(String name, String... others) {
    for (String other : others) {
      if (field(other) != null) {
        throw EventsDocument.bad(
            ErrorReason.ERROR_REASON_BAD_PARAMETER, prefix + other, "cannot be used with " + name);
      }
    }
  }

  private void addAmounts(JsonNode amounts, Increment.Builder increment) {
    if (!amounts.isObject() || amounts.isEmpty() || amounts.size() > Limits.AMOUNTS) {
      throw bad("amounts", amounts, "an object of 1 to " + Limits.AMOUNTS + " numbers by metric");
    }
    for (Map.Entry<String, JsonNode> amount : amounts.properties()) {
      String violation = NameRules.violation(prefix + "amounts", amount.getKey());
      if (violation != null) {
        throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, prefix + "amounts", violation);
      }
      increment.putAmounts(
          amount.getKey(),
          Decimals.amount(number("amounts." + amount.getKey(), amount.getValue())));
    }
  }

  LimitedDelta limited() {
    JsonNode delta = field("delta");
    return limited(delta == null ? BigDecimal.ONE : number("delta", delta));
  }

  LimitedDelta limited(BigDecimal delta) {
    JsonNode limits = field("limits");
    if (limits == null) {
      // Next to another period, start and end are the data of a mapped event.
      return limit(field("per") == null && field("last") == null).toBuilder()
          .setDelta(Decimals.amount(delta))
          .build();
    }
    exclude("limits", "maximum", "per", "last");
    LimitedDelta.Builder limited = LimitedDelta.newBuilder().setDelta(Decimals.amount(delta));
    if (!limits.isArray()
        || limits.isEmpty()
        || limits.size() > QuotaText.MAX_LIMITS
        || !Iterables.all(limits, limit -> Iterators.all(limit.fieldNames(), LIMIT::contains))) {
      String problem = limits + " (expected: an array of " + QuotaText.LIMITS_RULE + ")";
      throw EventsDocument.bad(ErrorReason.ERROR_REASON_BAD_QUOTA, prefix + "limits", problem);
    }
    for (int i = 0; i < limits.size(); i++) {
      limited.addLimits(
          new EventAmounts(prefix + "limits[" + i + "].", limits.get(i))
              .limit(/* readsDates= */ true));
    }
    return limited.build();
  }

  private LimitedDelta limit(boolean readsDates) {
    try {
      return QuotaText.parse(
          text("maximum"),
          text("per"),
          text("last"),
          readsDates ? text("start") : null,
          readsDates ? text("end") : null);
    } catch (IllegalArgumentException invalid) {
      String message = prefix + invalid.getMessage();
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_QUOTA, message.substring(0, message.indexOf(':')), message);
    }
  }

  private BigDecimal delta(JsonNode value) {
    return parse(value)
        .filter(delta -> delta.signum() != 0)
        .orElseThrow(() -> bad("delta", value, "a nonzero 64-bit number"));
  }

  private BigDecimal number(String name, JsonNode value) {
    return parse(value).orElseThrow(() -> bad(name, value, "a 64-bit number"));
  }

  /** {@code 3}, {@code 3.0} and {@code "3"} are equivalent. */
  private static Optional<BigDecimal> parse(JsonNode value) {
    // A floating-point literal probably comes from a double, which is exact only below 2^53.
    boolean exact =
        !value.isFloatingPointNumber() || Math.abs(value.doubleValue()) < EXACT_DOUBLE_LIMIT;
    return Decimals.parse(value.asText())
        .filter(number -> exact && number.toBigInteger().bitLength() < Long.SIZE);
  }

  private RuntimeException bad(String name, JsonNode value, String rule) {
    String sign =
        Decimals.currencySign(value.asText())
            .map(found -> ", without the currency sign " + found)
            .orElse("");
    return EventsDocument.bad(
        ErrorReason.ERROR_REASON_BAD_DELTA,
        prefix + name,
        value + " (expected: " + rule + sign + ")");
  }
}
