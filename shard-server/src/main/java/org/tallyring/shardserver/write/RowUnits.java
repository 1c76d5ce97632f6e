package org.tallyring.shardserver.write;

import com.google.common.primitives.Booleans;
import com.google.rpc.Status;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.engine.batch.QuotaRules;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.topology.name.KeyRules;

/**
 * Converts the numbers of increments to the minor units of their metrics, and detects event times
 * that are unset or in seconds. The shard converts them, because it uses the same definition to
 * record them, and a writer need not be allowed to read definitions.
 */
final class RowUnits {

  private final RecordRequest request;
  private final NamespaceDefinition namespace;
  private final OptionalLong nowMillis;
  private final Set<Integer> empty = new HashSet<>();

  /** Ends the conversion of an increment. */
  private static final class InvalidIncrement extends Exception {
    private final transient Status status;

    InvalidIncrement(Status status) {
      super(null, null, false, false);
      this.status = status;
    }
  }

  private RowUnits(RecordRequest request, NamespaceDefinition namespace, OptionalLong nowMillis) {
    this.request = request;
    this.namespace = namespace;
    this.nowMillis = nowMillis;
  }

  /**
   * Converts the increments at some indexes of a request.
   *
   * @param nowMillis empty if they are known to have been valid
   */
  static Conversion convert(
      RecordRequest request,
      NamespaceDefinition namespace,
      Iterable<Integer> indexes,
      OptionalLong nowMillis) {
    RowUnits units = new RowUnits(request, namespace, nowMillis);
    Map<Integer, Status> failures = new HashMap<>();
    RecordRequest.Builder converted = null;
    for (int row : indexes) {
      Increment given = request.getIncrements(row);
      Increment.Builder changed;
      try {
        changed = units.convert(row, given);
        if (given.hasSampleWeight()) {
          changed = weigh(row, changed == null ? given.toBuilder() : changed);
        }
      } catch (InvalidIncrement invalid) {
        failures.put(row, invalid.status);
        units.empty.remove(row);
        changed = units.invalid(given);
      }
      if (changed != null) {
        converted = converted == null ? request.toBuilder() : converted;
        converted.setIncrements(row, changed);
      }
    }
    return new Conversion(
        namespace, request, converted == null ? request : converted.build(), failures, units.empty);
  }

  /** Multiplies the converted numbers of an increment by its sample weight. */
  private static Increment.Builder weigh(int row, Increment.Builder increment)
      throws InvalidIncrement {
    double weight = increment.getSampleWeight();
    for (Map.Entry<String, Amount> amount : Map.copyOf(increment.getAmountsMap()).entrySet()) {
      increment.putAmounts(
          amount.getKey(), integer(weighted(row, amount.getValue().getInteger(), weight)));
    }
    return increment.setDelta(
        weighted(
            row,
            increment.hasDelta() ? increment.getDelta() : increment.getAmountsCount() == 0 ? 1 : 0,
            weight));
  }

  private static long weighted(int row, long delta, double weight) throws InvalidIncrement {
    boolean valid = Sampling.isWeight(weight);
    return (valid ? Sampling.weighted(delta, weight) : OptionalLong.empty())
        .orElseThrow(() ->
            invalid(
                ErrorReason.ERROR_REASON_BAD_DELTA,
                row,
                "sample_weight",
                Double.toString(weight),
                valid ? Sampling.PRODUCT_RULE : Sampling.WEIGHT_RULE));
  }

  private @Nullable MetricDefinition metric(String name) {
    return Namespaces.metric(namespace, name).orElse(null);
  }

  private Increment.Builder invalid(Increment increment) {
    // The range's rejection names this metric, and a retry reports that rejection.
    Optional<String> missing =
        increment.getAmountsMap().keySet().stream()
            .filter(name -> metric(name) == null)
            .findFirst();
    return increment.toBuilder()
        .setMetric(missing.orElse(increment.getMetric()))
        .clearDecimalDelta()
        .clearLimited()
        .clearValue()
        .clearAmounts()
        .setDelta(0);
  }

  /** Returns null if the increment needs no change. */
  private Increment.@Nullable Builder convert(int row, Increment increment)
      throws InvalidIncrement {
    MetricDefinition metric = metric(increment.getMetric());
    if (metric == null && increment.getAmountsCount() == 0) {
      // The owner may know the metric by now, and would take the delta for minor units.
      return invalid(increment);
    }
    long time = increment.getEventTimeMillis();
    if (increment.hasEventTimeMillis()
        && !request.getAllowEarly1970()
        && EpochUnits.isDoubtful(time)) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
          row,
          "event_time_millis",
          time + " " + EpochUnits.mistaken(time),
          "milliseconds since 1970-01-01T00:00:00Z");
    }
    checkOneAmount(row, increment);
    if (metric == null) {
      return amounts(row, increment);
    }
    if (increment.hasValue()) {
      return increment.toBuilder()
          .setValue(integer(minorUnits(row, "value", increment.getValue(), metric)));
    }
    if (increment.hasLimited()) {
      LimitedDelta limited = increment.getLimited();
      Amount cost = limited.hasDelta() ? limited.getDelta() : integer(1);
      long delta = minorUnits(row, "delta", cost, metric);
      if (delta == 0 && signOfDecimal(cost) < 0) {
        throw invalid(
            ErrorReason.ERROR_REASON_BAD_DELTA,
            row,
            "delta",
            "negative",
            "at least 0, with a maximum");
      }
      LimitedDelta converted = limits(row, limited, metric).setDelta(integer(delta)).build();
      if (delta == 0 && signOfDecimal(cost) == 0) {
        if (nowMillis.isPresent()) {
          checkQuotaRead(
              row, increment, RowBatches.quotaOf(converted), metric, nowMillis.getAsLong());
        }
        empty.add(row);
      }
      return increment.toBuilder().setDelta(0).setLimited(converted);
    }
    if (increment.getDecimalDelta().isEmpty()
        && !(request.getMajorUnits() && metric.getScale() > 0)) {
      return null;
    }
    Amount given =
        increment.getDecimalDelta().isEmpty()
            ? integer(increment.hasDelta() ? increment.getDelta() : 1)
            : Amount.newBuilder().setDecimal(increment.getDecimalDelta()).build();
    long delta = minorUnits(row, "delta", given, metric);
    if (delta == 0 && !Values.areKeptBy(metric) && signOfDecimal(given) != 0) {
      empty.add(row);
    }
    return increment.toBuilder().clearDecimalDelta().setDelta(delta);
  }

  /** A delta of 0 only reads its quota. It has no row, so no range validates it. */
  private void checkQuotaRead(
      int row, Increment increment, Quota quota, MetricDefinition metric, long now)
      throws InvalidIncrement {
    byte[] key = increment.getKey().toByteArray();
    String badKey = KeyRules.violation(key, 0, key.length);
    RowViolation badQuota = QuotaRules.violation(row, quota, metric, namespace, now);
    if (Marks.isBlind(request)) {
      throw rejected(
          ErrorReason.ERROR_REASON_NOT_PERMITTED,
          "a quota reveals counts, so it needs the role write");
    } else if (badKey != null) {
      throw rejected(ErrorReason.ERROR_REASON_BAD_KEY, "increments[" + row + "]." + badKey);
    } else if (increment.hasEventTimeMillis()) {
      throw invalid(ErrorReason.ERROR_REASON_BAD_QUOTA, row, "time", "set", "none, with a maximum");
    } else if (badQuota != null) {
      throw rejected(
          badQuota.reason(), RowBatches.RangeBatch.inRequest(badQuota.message(), row, row));
    }
  }

  private static InvalidIncrement rejected(ErrorReason reason, String message) {
    return new InvalidIncrement(
        Errors.toProto(Errors.of(Errors.codeOfRejection(reason), reason, message)));
  }

  private static int signOfDecimal(Amount amount) {
    return Decimals.parse(amount.getDecimal()).map(BigDecimal::signum).orElse(0);
  }

  private LimitedDelta.Builder limits(int row, LimitedDelta limited, MetricDefinition metric)
      throws InvalidIncrement {
    LimitedDelta.Builder converted = limited.toBuilder().clearLimits();
    for (LimitedDelta limit : limited.getLimitsList()) {
      if (limit.hasDelta() || limited.hasMaximum()) {
        throw invalid(
            ErrorReason.ERROR_REASON_BAD_QUOTA, row, "limits", "ambiguous", QuotaText.LIMITS_RULE);
      }
      converted.addLimits(limits(row, limit, metric));
    }
    return limited.getLimitsCount() > 0
        ? converted
        : converted.setMaximum(integer(minorUnits(row, "maximum", limited.getMaximum(), metric)));
  }

  private static void checkOneAmount(int row, Increment increment) throws InvalidIncrement {
    boolean hasDelta = increment.getDelta() != 0 || !increment.getDecimalDelta().isEmpty();
    boolean hasAmounts = increment.getAmountsCount() > 0;
    if (Booleans.countTrue(hasDelta, increment.hasLimited(), increment.hasValue(), hasAmounts) > 1
        || (hasAmounts && !increment.getMetric().isEmpty())) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_DELTA,
          row,
          "delta",
          "ambiguous",
          "a metric with one of delta, limited and value; or only amounts");
    }
  }

  private Increment.Builder amounts(int row, Increment increment) throws InvalidIncrement {
    Increment.Builder converted = increment.toBuilder();
    boolean adds = false;
    for (Map.Entry<String, Amount> amount : new TreeMap<>(increment.getAmountsMap()).entrySet()) {
      MetricDefinition metric = metric(amount.getKey());
      if (metric == null) {
        throw new InvalidIncrement(
            Errors.toProto(
                MetricErrors.notFound(amount.getKey(), namespace.getMetricsList().stream())));
      }
      long units = minorUnits(row, "amounts." + metric.getName(), amount.getValue(), metric);
      if (metric.hasDistinct()
          && increment.getUser().isEmpty()
          && increment.getAmountsCount() > 1) {
        units = 0;
      }
      adds |= units != 0 || Values.areKeptBy(metric);
      converted.putAmounts(metric.getName(), integer(units));
    }
    if (!adds) {
      empty.add(row);
    }
    return converted;
  }

  private long minorUnits(int row, String field, Amount amount, MetricDefinition metric)
      throws InvalidIncrement {
    if (amount.hasInteger() && !request.getMajorUnits()) {
      return amount.getInteger();
    }
    String given = amount.hasInteger() ? Long.toString(amount.getInteger()) : amount.getDecimal();
    Optional<BigDecimal> number = Decimals.parse(given);
    OptionalLong units =
        number.isEmpty() ? OptionalLong.empty() : Decimals.minorUnits(number.get(), metric);
    if (units.isEmpty()) {
      throw invalid(
          field.equals("maximum")
              ? ErrorReason.ERROR_REASON_BAD_QUOTA
              : ErrorReason.ERROR_REASON_BAD_DELTA,
          row,
          field,
          number.isPresent() ? given : "not a number",
          Decimals.rule(metric));
    }
    return units.getAsLong();
  }

  private static Amount integer(long number) {
    return Amount.newBuilder().setInteger(number).build();
  }

  private static InvalidIncrement invalid(
      ErrorReason reason, int row, String name, String value, String rule) {
    String field = "increments[" + row + "]." + name;
    return new InvalidIncrement(
        Errors.toProto(
            Errors.invalid(reason, field, field + ": " + value + " (expected: " + rule + ")")));
  }
}
