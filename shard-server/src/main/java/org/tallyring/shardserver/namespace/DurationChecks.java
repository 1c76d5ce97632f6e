package org.tallyring.shardserver.namespace;

import io.grpc.StatusRuntimeException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Validates a namespace's lateness, retention, deduplication window and key TTL. */
final class DurationChecks {

  private static final long HOUR_MILLIS = 3_600_000L;
  private static final long MAX_LATENESS_MILLIS = 24 * HOUR_MILLIS;
  private static final long MIN_RETENTION_MILLIS = HOUR_MILLIS;

  /** 100 years of 365 days. */
  private static final long MAX_RETENTION_MILLIS = 100 * 365 * 24 * HOUR_MILLIS;

  private static final long MIN_EVENT_ID_HORIZON_MILLIS = 60_000L;
  private static final long MAX_EVENT_ID_HORIZON_MILLIS = 30 * 24 * HOUR_MILLIS;

  /** Keys expire by whole days. */
  private static final long MIN_KEY_TTL_MILLIS = 24 * HOUR_MILLIS;

  private DurationChecks() {}

  /** Validates the effective durations, using defaults for those that are unset. */
  static void check(NamespaceDefinition definition) {
    checkMillis("lateness_millis", Namespaces.latenessMillis(definition), 0, MAX_LATENESS_MILLIS);
    checkRetention(definition);
    checkMillis(
        "event_id_horizon_millis",
        Namespaces.eventIdHorizonMillis(definition),
        MIN_EVENT_ID_HORIZON_MILLIS,
        MAX_EVENT_ID_HORIZON_MILLIS);
    checkKeyTtl(definition);
  }

  /** A TTL cannot be combined with a minimum: unsold stock, for example, must not expire. */
  static void checkKeyTtl(NamespaceDefinition definition) {
    if (!definition.hasKeyTtlMillis()) {
      return;
    }
    checkMillis(
        "key_ttl_millis", definition.getKeyTtlMillis(), MIN_KEY_TTL_MILLIS, MAX_RETENTION_MILLIS);
    for (MetricDefinition metric : definition.getMetricsList()) {
      if (metric.hasMinimum()) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "namespace.key_ttl_millis",
            "a key TTL cannot be combined with the minimum of metric "
                + metric.getName()
                + ". Use separate namespaces");
      }
    }
  }

  /** A finer resolution must not outlive a coarser one, because span queries combine both. */
  private static void checkRetention(NamespaceDefinition definition) {
    long minute = Namespaces.minuteRetentionMillis(definition);
    long hour = Namespaces.hourRetentionMillis(definition);
    long day = Namespaces.dayRetentionMillis(definition);
    checkMillis("retention.minute_millis", minute, MIN_RETENTION_MILLIS, MAX_RETENTION_MILLIS);
    checkMillis("retention.hour_millis", hour, MIN_RETENTION_MILLIS, MAX_RETENTION_MILLIS);
    checkMillis("retention.day_millis", day, MIN_RETENTION_MILLIS, MAX_RETENTION_MILLIS);
    checkOrder("retention.hour_millis", hour, "minute_millis", minute);
    checkOrder("retention.day_millis", day, "hour_millis", hour);
  }

  private static void checkMillis(String field, long millis, long min, long max) {
    if (millis < min || millis > max) {
      throw badParameter(field, millis, min + ".." + max);
    }
  }

  private static void checkOrder(String field, long millis, String finer, long finerMillis) {
    if (millis < finerMillis) {
      throw badParameter(field, millis, "at least " + finer + ", " + finerMillis);
    }
  }

  private static StatusRuntimeException badParameter(String field, long value, String rule) {
    String name = "namespace." + field;
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, value, rule);
  }
}
