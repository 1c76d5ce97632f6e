package org.tallyring.proto.namespace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceLimits;

/** The limits of a namespace. Each has the same name in errors, REST and the command line. */
public enum NamespaceLimit {
  /** Increments per second. */
  MAX_RATE("increments per second", GetNamespaceUseResponse::getRate),
  /** Distinct keys. */
  MAX_KEYS("keys", GetNamespaceUseResponse::getKeys),
  /** Metrics. */
  MAX_METRICS("metrics", GetNamespaceUseResponse::getMetrics),
  /** Subscribers to rankings or events. */
  MAX_WATCHERS("watchers", GetNamespaceUseResponse::getWatchers),
  /** Bytes of unacknowledged batches. */
  MAX_BYTES_IN_FLIGHT("bytes in flight", GetNamespaceUseResponse::getBytesInFlight),
  /** Bytes of heap that no flush frees. */
  MAX_MEMORY("bytes of heap", GetNamespaceUseResponse::getMemory);

  private final String unit;
  private final FieldDescriptor field;
  private final ToLongFunction<GetNamespaceUseResponse> usage;

  NamespaceLimit(String unit, ToLongFunction<GetNamespaceUseResponse> usage) {
    this.unit = unit;
    this.field = NamespaceLimits.getDescriptor().findFieldByName(name().toLowerCase(Locale.ROOT));
    this.usage = usage;
  }

  /** Finds a limit by name. */
  public static Optional<NamespaceLimit> named(String name) {
    return Arrays.stream(values()).filter(limit -> limit.text().equals(name)).findFirst();
  }

  /** Returns the name, such as {@code max_rate}. */
  public String text() {
    return field.getName();
  }

  /** Returns the unit, for messages. */
  public String unit() {
    return unit;
  }

  /** Returns whether this limit is set. */
  public boolean isSet(NamespaceLimits limits) {
    return limits.hasField(field);
  }

  /** Returns this limit's value; 0 if it is not set. */
  public long of(NamespaceLimits limits) {
    return (long) limits.getField(field);
  }

  /** Sets this limit. */
  public void set(NamespaceLimits.Builder limits, long value) {
    limits.setField(field, value);
  }

  /** Clears this limit. */
  public void remove(NamespaceLimits.Builder limits) {
    limits.clearField(field);
  }

  /** Returns the usage that this limit applies to. */
  public long useIn(GetNamespaceUseResponse used) {
    return usage.applyAsLong(used);
  }
}
