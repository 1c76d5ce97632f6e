package org.tallyring.client;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.recording.Labels;
import org.tallyring.client.recording.Row;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.topology.name.EventIdRules;

/**
 * One increment of one key's count. Immutable.
 *
 * <p>It is validated when it is recorded. Only a string that cannot be encoded is rejected
 * immediately: one with an unpaired surrogate, or an invalid event id.
 *
 * <p>Without an event time, it counts at the time of the call, within about 100 ms. The client
 * sends its age, and the shard subtracts that from its own clock.
 *
 * <p>For a {@code max} or {@code min} metric, fire-and-forget recording skips a value if its batch
 * has one at least as good for the same key and labels, unless it has an event time, an event id or
 * a user. The skipped value shares the outcome of the better one, and is absent from the journal
 * and from the servers' counters.
 */
public final class Increment {

  private final String metric;
  private final byte[] key;
  private final byte[] user;
  private final long delta;
  private final @Nullable BigDecimal decimalDelta;
  private final boolean timed;
  private final long eventTimeMillis;
  private final byte @Nullable [] eventId;
  private final Labels labels;
  private final boolean isValue;
  private final SortedMap<String, Number> amounts;
  private final double sampleWeight;
  private final List<MetricDefinition> assumed;

  private Increment(Builder builder, byte[] key) {
    amounts =
        builder.amounts == null
            ? Collections.emptySortedMap()
            : Collections.unmodifiableSortedMap(new TreeMap<>(builder.amounts));
    metric = amounts.isEmpty() ? builder.metric : amounts.firstKey();
    isValue = builder.isValue;
    this.key = key;
    user = builder.user;
    delta = builder.delta;
    decimalDelta = builder.decimalDelta;
    timed = builder.timed;
    eventTimeMillis = builder.eventTimeMillis;
    eventId = builder.eventId;
    labels = builder.labels;
    sampleWeight = builder.sampleWeight;
    assumed = builder.assumed;
  }

  /** Creates an increment of 1 without an event time. */
  public static Increment of(String metric, String key) {
    return builder(metric, key).build();
  }

  /** Returns a builder with a delta of 1 and no event time. */
  public static Builder builder(String metric, String key) {
    return new Builder(metric, utf8(key));
  }

  /** Returns a builder with a delta of 1 and no event time. The key is UTF-8 and is copied. */
  public static Builder builder(String metric, byte[] key) {
    return new Builder(metric, key.clone());
  }

  /** Returns a builder for an event with several {@linkplain Builder#amount amounts}. */
  public static Builder forKey(String key) {
    return builder("", key);
  }

  /** As {@link #forKey(String)}. The key is UTF-8 and is copied. */
  public static Builder forKey(byte[] key) {
    return builder("", key);
  }

  /** The amounts by metric: a {@code Long} in minor units, or a {@code BigDecimal}. */
  public SortedMap<String, Number> amounts() {
    return amounts;
  }

  /** Whether {@link #delta} or {@link #decimalDelta} is a value. */
  public boolean isValue() {
    return isValue;
  }

  /** The metric, or the first of its {@link #amounts}. */
  public String metric() {
    return metric;
  }

  /** The key as a string. */
  public String key() {
    return new String(key, StandardCharsets.UTF_8);
  }

  /** A copy of the key in UTF-8. */
  public byte[] keyBytes() {
    return key.clone();
  }

  /** The amount to add, in minor units; 0 if it has a {@link #decimalDelta}. */
  public long delta() {
    return delta;
  }

  /** The amount to add, if it was set with {@link Builder#delta(BigDecimal)}. */
  public Optional<BigDecimal> decimalDelta() {
    return Optional.ofNullable(decimalDelta);
  }

  /** The number of events that this one stands for. */
  public double sampleWeight() {
    return sampleWeight;
  }

  boolean isZero() {
    return !isValue
        && amounts.isEmpty()
        && (decimalDelta == null ? delta == 0 : decimalDelta.signum() == 0);
  }

  Row toRow(Labels validLabels) {
    long time = timed ? eventTimeMillis : Row.UNTIMED;
    Row row = null;
    List<Map.Entry<String, Number>> entries =
        amounts.isEmpty() ? List.of() : List.copyOf(amounts.entrySet());
    for (int i = entries.size() - 1; i >= 0; i--) {
      Map.Entry<String, Number> amount = entries.get(i);
      BigDecimal decimal = amount.getValue() instanceof BigDecimal number ? number : null;
      row =
          new Row(
              amount.getKey(),
              key,
              user,
              decimal == null ? amount.getValue().longValue() : 0,
              decimal,
              time,
              eventId,
              validLabels,
              Row.Kind.AMOUNT,
              null,
              sampleWeight,
              conversion(amount.getKey()),
              row);
    }
    return row != null
        ? row
        : new Row(
            metric,
            key,
            user,
            delta,
            decimalDelta,
            time,
            eventId,
            validLabels,
            isValue ? Row.Kind.VALUE : Row.Kind.DELTA,
            null,
            sampleWeight,
            conversion(metric),
            null);
  }

  private int conversion(String name) {
    for (MetricDefinition definition : assumed) {
      if (definition.getName().equals(name)) {
        return Decimals.conversion(definition);
      }
    }
    return 0;
  }

  /**
   * The event time in milliseconds since 1970-01-01T00:00:00Z. If it is empty, the increment counts
   * when it was recorded, by the shard's clock.
   */
  public OptionalLong eventTimeMillis() {
    return timed ? OptionalLong.of(eventTimeMillis) : OptionalLong.empty();
  }

  /** The user; an empty string for none. */
  public String user() {
    return new String(user, StandardCharsets.UTF_8);
  }

  /** The user without a defensive copy. */
  byte[] sharedUser() {
    return user;
  }

  /** A copy of the event id; null if there is none. */
  public byte @Nullable [] eventId() {
    return eventId == null ? null : eventId.clone();
  }

  /** The label values, by label name. */
  public Map<String, String> labels() {
    return labels.toMap();
  }

  /** The labels without conversion to a map. */
  Labels sharedLabels() {
    return labels;
  }

  /** The event id without a defensive copy. */
  byte @Nullable [] sharedEventId() {
    return eventId;
  }

  /** The key without a defensive copy. */
  byte[] sharedKey() {
    return key;
  }

  /** Whether the increment has an event time. */
  boolean isTimed() {
    return timed;
  }

  /** The unboxed event time; 0 if there is none. */
  long sharedTime() {
    return eventTimeMillis;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Increment that
        && metric.equals(that.metric)
        && Arrays.equals(key, that.key)
        && Arrays.equals(user, that.user)
        && delta == that.delta
        && Objects.equals(decimalDelta, that.decimalDelta)
        && timed == that.timed
        && eventTimeMillis == that.eventTimeMillis
        && Arrays.equals(eventId, that.eventId)
        && labels.equals(that.labels)
        && isValue == that.isValue
        && Double.compare(sampleWeight, that.sampleWeight) == 0
        && amounts.equals(that.amounts);
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        metric,
        Arrays.hashCode(key),
        Arrays.hashCode(user),
        delta,
        decimalDelta,
        timed,
        eventTimeMillis,
        Arrays.hashCode(eventId),
        labels,
        isValue,
        sampleWeight,
        amounts);
  }

  @Override
  public String toString() {
    String number = decimalDelta == null ? Long.toString(delta) : decimalDelta.toString();
    return (amounts.isEmpty()
            ? metric + "[" + key() + (isValue ? "] = " : "] += ") + number
            : key() + " " + amounts)
        + (sampleWeight == 1 ? "" : " with weight " + sampleWeight)
        + (user.length == 0 ? "" : " by " + user())
        + (labels.isEmpty() ? "" : " with " + labels)
        + (timed ? " at " + Instant.ofEpochMilli(eventTimeMillis) : "")
        + (eventId == null ? "" : " with event id 0x" + HexFormat.of().formatHex(eventId));
  }

  /**
   * Encodes a key as UTF-8. {@link String#getBytes} replaces an unpaired surrogate with a question
   * mark, which would count a different key. The surrogate check therefore runs only if the bytes
   * contain a question mark.
   */
  static byte[] utf8(String key) {
    return utf8(ErrorReason.ERROR_REASON_BAD_KEY, "key", key);
  }

  private static byte[] utf8(ErrorReason reason, String name, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    for (byte b : bytes) {
      if (b == '?') {
        rejectUnpairedSurrogates(reason, name, text);
        break;
      }
    }
    return bytes;
  }

  private static void rejectUnpairedSurrogates(ErrorReason reason, String name, String text) {
    for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
      int codePoint = text.codePointAt(i);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        throw TallyringException.definite(
            reason,
            name + ": unpaired surrogate at index " + i + " (expected: a valid Unicode string)");
      }
    }
  }

  /** Builds an {@link Increment}. Not thread-safe. */
  public static final class Builder {

    private final String metric;
    private final byte[] key;
    private byte[] user = {};
    private long delta = 1;
    private double sampleWeight = 1;
    private @Nullable BigDecimal decimalDelta;
    private boolean timed;
    private long eventTimeMillis;
    private byte @Nullable [] eventId;
    private Labels labels = Labels.NONE;
    private boolean isValue;
    private List<MetricDefinition> assumed = List.of();
    private @Nullable SortedMap<String, Number> amounts;

    private Builder(String metric, byte[] key) {
      this.metric = metric;
      this.key = key;
    }

    /**
     * Sets the amount to add in minor units: with a scale of 2, 20 means 0.20. It is negative for a
     * correction, and never 0. The default is 1.
     */
    public Builder delta(long delta) {
      this.delta = delta;
      decimalDelta = null;
      isValue = false;
      return this;
    }

    /**
     * Sets the amount to add as in REST: 20 means 20.00 with a scale of 2. With more digits than
     * the scale, the increment fails with BAD_DELTA, unless the metric rounds.
     */
    public Builder delta(BigDecimal delta) {
      this.delta = 0;
      decimalDelta = Objects.requireNonNull(delta, "delta");
      isValue = false;
      return this;
    }

    /** Sets the value for a {@code max}, {@code min} or {@code last} metric, in minor units. */
    public Builder value(long value) {
      delta(value).isValue = true;
      return this;
    }

    /** Sets the value as in REST; see {@link #delta(BigDecimal)}. */
    public Builder value(BigDecimal value) {
      delta(value).isValue = true;
      return this;
    }

    /**
     * Adds an amount in minor units to an increment from {@link Increment#forKey}. All amounts
     * count atomically, under one event id. An amount is the value of a {@code max}, {@code min} or
     * {@code last} metric, and otherwise a delta, which is skipped if it is 0. Each metric takes
     * the labels that it declares.
     */
    public Builder amount(String metric, long amount) {
      return put(metric, amount);
    }

    /** Adds an amount as in REST; see {@link #delta(BigDecimal)}. */
    public Builder amount(String metric, BigDecimal amount) {
      return put(metric, Objects.requireNonNull(amount, "amount"));
    }

    /**
     * Names the definitions by which the caller computed minor units. If a metric has another
     * scale, rounding or kind of value, the increment fails with METRIC_NOT_FOUND, which stops a
     * {@link SourceRecorder}.
     */
    public Builder assuming(List<MetricDefinition> metrics) {
      assumed = List.copyOf(metrics);
      return this;
    }

    private Builder put(String name, Number amount) {
      if (!metric.isEmpty()) {
        throw new IllegalStateException(
            "an increment of " + metric + " has no amounts. Use Increment.forKey");
      }
      amounts = amounts == null ? new TreeMap<>() : amounts;
      amounts.put(name, amount);
      return this;
    }

    /**
     * Sets the number of events that this one stands for, such as 100 in a 1% sample. The delta or
     * each amount is multiplied by it. The metric must be sampled.
     */
    public Builder sampleWeight(double weight) {
      sampleWeight = weight;
      return this;
    }

    /** Sets the user, which a {@code distinct} metric requires. An empty string means none. */
    public Builder user(String user) {
      this.user = utf8(ErrorReason.ERROR_REASON_BAD_USER, "user", user);
      return this;
    }

    /** Sets the user from UTF-8 bytes, which are copied. An empty array means none. */
    public Builder user(byte[] user) {
      this.user = user.clone();
      return this;
    }

    /** Sets the event time, rounded down to milliseconds. */
    public Builder eventTime(Instant time) {
      long millis;
      try {
        millis = time.toEpochMilli();
      } catch (ArithmeticException outOfBounds) {
        // Rejected when it is recorded, like any time outside the years 1 to 9999.
        millis = time.isBefore(Instant.EPOCH) ? Long.MIN_VALUE : Long.MAX_VALUE;
      }
      return eventTimeMillis(millis);
    }

    /** Sets the event time in milliseconds since 1970-01-01T00:00:00Z. */
    public Builder eventTimeMillis(long millis) {
      timed = true;
      eventTimeMillis = millis;
      return this;
    }

    /**
     * Sets an id for deduplication: 1 to 16 bytes, which are copied. Within the namespace's event
     * id horizon, increments with the same key and id count once, even from different clients.
     */
    public Builder eventId(byte[] id) {
      eventId = id.clone();
      return this;
    }

    /**
     * As {@link #eventId(byte[])}, with the id that REST and the CLI derive from the same string.
     *
     * @param id a UUID, {@code 0x} and 2 to 32 hexadecimal digits, or 1 to 128 bytes of UTF-8
     * @throws TallyringException if it is none of these (BAD_EVENT_ID)
     */
    public Builder eventId(String id) {
      byte[] parsed = EventIdRules.parse(id);
      if (parsed == null) {
        throw TallyringException.definite(
            ErrorReason.ERROR_REASON_BAD_EVENT_ID,
            "event_id: " + id + " (expected: " + EventIdRules.TEXT_RULE + ")");
      }
      eventId = parsed;
      return this;
    }

    /** As {@link #eventId(byte[])}, with the 16 bytes of a UUID, most significant first. */
    public Builder eventId(UUID id) {
      eventId =
          ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(id.getMostSignificantBits())
              .putLong(id.getLeastSignificantBits())
              .array();
      return this;
    }

    /**
     * Sets the value of a label that the metric declares, such as {@code "country", "DE"}. The
     * value has at most 1,024 bytes of UTF-8; an empty string means none.
     */
    public Builder label(String name, String value) {
      labels = labels.with(name, value);
      return this;
    }

    /** Builds the increment. */
    public Increment build() {
      return new Increment(this, key);
    }
  }
}
