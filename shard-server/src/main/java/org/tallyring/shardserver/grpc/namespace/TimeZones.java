package org.tallyring.shardserver.grpc.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;

/**
 * The time zone of a new namespace. This is the one place that asks the JVM for the rules of a
 * zone: what they say now goes into the definition, and counts are cut by that for ever.
 */
final class TimeZones {

  /** Up to where the changes of a clock are written down; after that it is not moved any more. */
  private static final Instant END = Instant.parse("2100-01-01T00:00:00Z");

  private TimeZones() {}

  /**
   * A definition with the whole clock of the zone that it names, if it names one.
   *
   * @throws StatusRuntimeException INVALID_ARGUMENT, if there is no such zone
   */
  static NamespaceDefinition complete(NamespaceDefinition wanted) {
    if (!wanted.hasTimeZone()) {
      return wanted;
    }
    String name = wanted.getTimeZone().getName();
    if (!ZoneId.getAvailableZoneIds().contains(name)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "namespace.time_zone",
          "time_zone: " + name + " (expected: the name of a time zone, such as Asia/Kolkata)");
    }
    return wanted.toBuilder().setTimeZone(clock(name, ZoneId.of(name).getRules())).build();
  }

  private static TimeZone clock(String name, ZoneRules rules) {
    TimeZone.Builder zone =
        TimeZone.newBuilder()
            .setName(name)
            .addOffsetSeconds(rules.getOffset(Instant.MIN).getTotalSeconds());
    ZoneOffsetTransition change = rules.nextTransition(Instant.MIN);
    while (change != null && change.getInstant().isBefore(END)) {
      zone.addChangeSeconds(change.toEpochSecond())
          .addOffsetSeconds(change.getOffsetAfter().getTotalSeconds());
      change = rules.nextTransition(change.getInstant());
    }
    return zone.build();
  }

  /**
   * A stored definition as if its zone was the wanted one: rules may have changed since, and who
   * names no zone takes that of the namespace.
   *
   * @throws StatusRuntimeException ALREADY_EXISTS, if another zone is named
   */
  static NamespaceDefinition inZoneOf(NamespaceDefinition stored, NamespaceDefinition wanted) {
    String present = stored.getTimeZone().getName();
    String name = wanted.getTimeZone().getName();
    if (wanted.hasTimeZone() && !name.equals(present)) {
      throw Errors.of(
          Code.ALREADY_EXISTS,
          ErrorReason.ERROR_REASON_NAMESPACE_EXISTS,
          "namespace "
              + stored.getName()
              + " already exists with "
              + (stored.hasTimeZone() ? "time zone " + present : "no time zone")
              + ", which cannot be changed to "
              + name
              + ". Use another name");
    }
    NamespaceDefinition.Builder same = stored.toBuilder().clearTimeZone();
    return wanted.hasTimeZone() ? same.setTimeZone(wanted.getTimeZone()).build() : same.build();
  }
}
