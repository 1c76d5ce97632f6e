package org.tallyring.proto.namespace;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.UpdateNamespaceRequestOrBuilder;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.proto.window.Calendars;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;

/**
 * Reads namespace definitions and applies their defaults, identically for shards, aggregators and
 * the command line. The getters are pure functions of the definition. Times are in milliseconds.
 */
public final class Namespaces {

  /** The namespace that always exists. */
  public static final String DEFAULT = "default";

  private static final long HOUR_MILLIS = 3_600_000L;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;
  private static final long LATENESS_MILLIS = 60_000;

  /** Applies to definitions without a horizon, which were created when this was the default. */
  private static final long LEGACY_EVENT_ID_HORIZON_MILLIS = HOUR_MILLIS;

  /** The default deduplication window of a new namespace. Webhook senders retry for about a day. */
  public static final long NEW_EVENT_ID_HORIZON_MILLIS = DAY_MILLIS;

  // A day plus two hours, so that the last 24 hours can be queried by minute while events arrive
  // late. Likewise a month of hours and a year of days, each with a margin.
  private static final long MINUTE_RETENTION_MILLIS = 26 * HOUR_MILLIS;
  private static final long HOUR_RETENTION_MILLIS = 40 * DAY_MILLIS;
  private static final long DAY_RETENTION_MILLIS = 400 * DAY_MILLIS;

  private Namespaces() {}

  /** Returns how long after its end a window accepts late events. */
  public static long latenessMillis(NamespaceDefinition namespace) {
    return namespace.hasLatenessMillis() ? namespace.getLatenessMillis() : LATENESS_MILLIS;
  }

  /** Sets the durations and adds the attributes that a request has, without validating them. */
  public static void update(
      NamespaceDefinition.Builder definition, UpdateNamespaceRequestOrBuilder request) {
    if (request.hasLatenessMillis()) {
      definition.setLatenessMillis(request.getLatenessMillis());
    }
    if (request.hasRetention()) {
      definition.mergeRetention(request.getRetention());
    }
    if (request.hasEventIdHorizonMillis()) {
      definition.setEventIdHorizonMillis(request.getEventIdHorizonMillis());
    }
    if (request.getKeyTtlMillis() != 0) {
      definition.setKeyTtlMillis(request.getKeyTtlMillis());
    } else if (request.hasKeyTtlMillis()) {
      definition.clearKeyTtlMillis();
    }
    declareAttributes(definition, request.getAttributesList());
  }

  /** Appends the attributes that a definition lacks. */
  public static void declareAttributes(NamespaceDefinition.Builder definition, List<String> names) {
    Set<String> all = new LinkedHashSet<>(definition.getAttributesList());
    all.addAll(names);
    definition.clearAttributes().addAllAttributes(all);
  }

  /** Returns the deduplication window for event ids, in journal time. */
  public static long eventIdHorizonMillis(NamespaceDefinition namespace) {
    return namespace.hasEventIdHorizonMillis()
        ? namespace.getEventIdHorizonMillis()
        : LEGACY_EVENT_ID_HORIZON_MILLIS;
  }

  /**
   * Returns a metric's base resolution. It is the shortest possible span, and spans are built from
   * such buckets while they are retained. A sliding window has a resolution of 1 ms.
   *
   * @throws IllegalArgumentException if the definition has an invalid bucket width
   */
  public static BucketWidth bucketWidth(MetricDefinition metric) {
    return switch (metric.getStrategyCase()) {
      case FIXED_WINDOW ->
          metric.getFixedWindow().hasBucketMillis()
              ? new BucketWidth(metric.getFixedWindow().getBucketMillis())
              : BucketWidth.MINUTE;
      case SLIDING_WINDOW -> BucketWidth.MILLISECOND;
      case MORRIS, HEAVY_HITTERS, DISTINCT, MAX, MIN, LAST, STRATEGY_NOT_SET -> BucketWidth.MINUTE;
    };
  }

  /** How long a metric retains each hit; 0 if it has only buckets. */
  public static long horizonMillis(MetricDefinition metric) {
    return metric.hasSlidingWindow()
        ? metric.getSlidingWindow().getHorizonMillis()
        : metric.getFixedWindow().getHorizonMillis();
  }

  /** Finds a metric by name. */
  public static Optional<MetricDefinition> metric(NamespaceDefinition namespace, String name) {
    for (MetricDefinition metric : namespace.getMetricsList()) {
      if (metric.getName().equals(name)) {
        return Optional.of(metric);
      }
    }
    return Optional.empty();
  }

  /** The scale of a metric; 0 if the namespace has no such metric. */
  public static int scale(NamespaceDefinition namespace, String metric) {
    return metric(namespace, metric).map(MetricDefinition::getScale).orElse(0);
  }

  /** Returns the calendar that defines the namespace's hours, days and months. */
  public static Calendar calendar(NamespaceDefinition namespace) {
    return Calendars.fromProto(namespace.getTimeZone());
  }

  /** Returns the retention of base-resolution buckets. */
  public static long minuteRetentionMillis(NamespaceDefinition namespace) {
    Retention retention = namespace.getRetention();
    return retention.hasMinuteMillis() ? retention.getMinuteMillis() : MINUTE_RETENTION_MILLIS;
  }

  /** Returns the retention of hour buckets. */
  public static long hourRetentionMillis(NamespaceDefinition namespace) {
    Retention retention = namespace.getRetention();
    return retention.hasHourMillis() ? retention.getHourMillis() : HOUR_RETENTION_MILLIS;
  }

  /** Returns the retention of day buckets. */
  public static long dayRetentionMillis(NamespaceDefinition namespace) {
    Retention retention = namespace.getRetention();
    return retention.hasDayMillis() ? retention.getDayMillis() : DAY_RETENTION_MILLIS;
  }

  /** Whether a metric exists and is sampled. */
  public static boolean isSampled(NamespaceDefinition namespace, String metric) {
    return metric(namespace, metric).filter(MetricDefinition::getSampled).isPresent();
  }

  /** Whether a metric will swap to heavy hitters when its namespace is almost full. */
  public static boolean swapsWhenFull(MetricDefinition metric) {
    return metric.getWhenFull() == WhenFull.WHEN_FULL_HEAVY_HITTERS && !metric.hasHeavyHitters();
  }

  /** The name of the time zone, or null if it is always UTC. */
  public static @Nullable String zoneUnlessUtc(NamespaceDefinition namespace) {
    TimeZone zone = namespace.getTimeZone();
    return zone.getOffsetSecondsList().stream().allMatch(offset -> offset == 0)
        ? null
        : zone.getName();
  }

  /**
   * Definitions with the same uid and this value agree on which metric a name stands for, and so on
   * its scale. It is 0 until a metric is deleted, so that most changes leave it alone.
   */
  public static long metricsRevision(NamespaceDefinition namespace) {
    return namespace.getDeletedMetricsCount() == 0 ? 0 : namespace.getRevision();
  }
}
