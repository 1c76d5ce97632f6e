package org.tallyring.shardserver.namespace;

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
 * Resolves the time zone of a new namespace. This is the only place that reads the JVM's zone
 * rules: they are copied into the definition, and determine its bucket boundaries permanently.
 */
final class TimeZones {

  /** Offset transitions are stored up to this instant; the last offset applies after it. */
  private static final Instant END = Instant.parse("2100-01-01T00:00:00Z");

  private TimeZones() {}

  /**
   * Adds the offset transitions of a definition's time zone, if it names one.
   *
   * @throws StatusRuntimeException INVALID_ARGUMENT if the zone does not exist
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
    return wanted.toBuilder().setTimeZone(toProto(name, ZoneId.of(name).getRules())).build();
  }

  private static TimeZone toProto(String name, ZoneRules rules) {
    TimeZone.Builder zone =
        TimeZone.newBuilder()
            .setName(name)
            .addOffsetSeconds(rules.getOffset(Instant.MIN).getTotalSeconds());
    ZoneOffsetTransition transition = rules.nextTransition(Instant.MIN);
    while (transition != null && transition.getInstant().isBefore(END)) {
      zone.addChangeSeconds(transition.toEpochSecond())
          .addOffsetSeconds(transition.getOffsetAfter().getTotalSeconds());
      transition = rules.nextTransition(transition.getInstant());
    }
    return zone.build();
  }

  /**
   * Gives a stored definition the requested zone, so that the two can be compared. The JVM's rules
   * may have changed since creation, and a request without a zone accepts the stored one.
   *
   * @throws StatusRuntimeException ALREADY_EXISTS if the request names a different zone
   */
  static NamespaceDefinition inZoneOf(NamespaceDefinition stored, NamespaceDefinition wanted) {
    String storedName = stored.getTimeZone().getName();
    String name = wanted.getTimeZone().getName();
    if (wanted.hasTimeZone() && !name.equals(storedName)) {
      throw NamespaceEditor.exists(
          "namespace "
              + stored.getName()
              + " already exists with "
              + (stored.hasTimeZone() ? "time zone " + storedName : "no time zone")
              + ", which cannot be changed to "
              + name
              + ". Use another name");
    }
    NamespaceDefinition.Builder same = stored.toBuilder().clearTimeZone();
    return wanted.hasTimeZone() ? same.setTimeZone(wanted.getTimeZone()).build() : same.build();
  }
}
