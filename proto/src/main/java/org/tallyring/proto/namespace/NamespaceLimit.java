package org.tallyring.proto.namespace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceLimits;

/**
 * The limits that a namespace can have, under the one name that messages, REST and the command know
 * them by.
 */
public enum NamespaceLimit {
  /** Increments a second. */
  MAX_RATE("increments per second", GetNamespaceUseResponse::getRate),
  /** Distinct keys. */
  MAX_KEYS("keys", GetNamespaceUseResponse::getKeys),
  /** Metrics. */
  MAX_METRICS("metrics", GetNamespaceUseResponse::getMetrics),
  /** Who follows rankings or events. */
  MAX_WATCHERS("watchers", GetNamespaceUseResponse::getWatchers),
  /** Bytes of batches that are not answered. */
  MAX_BYTES_IN_FLIGHT("bytes in flight", GetNamespaceUseResponse::getBytesInFlight);

  private final String unit;
  private final FieldDescriptor field;
  private final ToLongFunction<GetNamespaceUseResponse> use;

  NamespaceLimit(String unit, ToLongFunction<GetNamespaceUseResponse> use) {
    this.unit = unit;
    this.field = NamespaceLimits.getDescriptor().findFieldByName(name().toLowerCase(Locale.ROOT));
    this.use = use;
  }

  /** The limit of a name, if there is one. */
  public static Optional<NamespaceLimit> named(String name) {
    return Arrays.stream(values()).filter(limit -> limit.text().equals(name)).findFirst();
  }

  /** Its name: {@code max_rate}. */
  public String text() {
    return field.getName();
  }

  /** What it counts, in words. */
  public String unit() {
    return unit;
  }

  /** Whether it is set. */
  public boolean isSet(NamespaceLimits limits) {
    return limits.hasField(field);
  }

  /** Its value; 0 if it is not set. */
  public long of(NamespaceLimits limits) {
    return (long) limits.getField(field);
  }

  /** Sets it. */
  public void set(NamespaceLimits.Builder limits, long value) {
    limits.setField(field, value);
  }

  /** Takes it away. */
  public void remove(NamespaceLimits.Builder limits) {
    limits.clearField(field);
  }

  /** How much of what it is about is used. */
  public long useIn(GetNamespaceUseResponse used) {
    return use.applyAsLong(used);
  }
}
