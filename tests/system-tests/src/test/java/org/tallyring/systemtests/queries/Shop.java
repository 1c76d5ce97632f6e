package org.tallyring.systemtests.queries;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A namespace of generated increments, which end at a fixed time in the past. */
enum Shop {
  UTC("UTC", false),
  BERLIN("Europe/Berlin", false),
  /** A shop with a half-hour UTC offset, daylight saving time in January, and decimal counts. */
  ADELAIDE("Australia/Adelaide", false),
  NEW_YORK("America/New_York", true);

  static final List<String> METRICS = List.of("views", "carts", "sales");

  /** The count of each metric, and then its level. */
  static final List<String> COLUMNS =
      Stream.concat(METRICS.stream(), METRICS.stream().map(name -> name + "@all")).toList();

  static final List<String> COUNTRIES = List.of("DE", "FR", "US", "Korea, Republic of", "none");
  static final List<String> DEVICES = List.of("phone", "desktop", "none");

  /** The last two sort differently in UTF-8 and in UTF-16. */
  static final List<String> KEYS =
      Stream.concat(
              Stream.of("/blog/", "/shop/", "")
                  .flatMap(path ->
                      Stream.of("lamp", "lamp-2", "oak desk", "Sofa", "stühle", "a%_b", "rug")
                          .map(name -> path + name)),
              Stream.of("Ａ", "😀"))
          .toList();

  private final ZoneId zone;
  private final boolean defaultRetention;

  Shop(String zone, boolean defaultRetention) {
    this.zone = ZoneId.of(zone);
    this.defaultRetention = defaultRetention;
  }

  static List<String> labels(String metric) {
    return switch (metric) {
      case "views" -> List.of("country", "device");
      case "carts" -> List.of("country");
      default -> List.of();
    };
  }

  int scale(String metric) {
    return this == ADELAIDE ? List.of("carts", "views", "sales").indexOf(metricOf(metric)) : 0;
  }

  static String metricOf(String column) {
    return column.replace("@all", "");
  }

  /** The column that a name means in a condition or in {@code include}. */
  String column(String name) {
    return hasMinimum(name) ? name + "@all" : name;
  }

  private boolean hasMinimum(String metric) {
    return this == NEW_YORK && metric.equals("carts");
  }

  private Map<String, Object> definition(String metric) {
    Map<String, Object> definition =
        new HashMap<>(Map.of("name", metric, "labels", labels(metric), "scale", scale(metric)));
    if (hasMinimum(metric)) {
      // So low that it rejects nothing.
      definition.put("minimum", -1_000_000);
    }
    return definition;
  }

  /** The decimal value of a count, which the oracle keeps in minor units. */
  BigDecimal amount(String metric, long minorUnits) {
    return BigDecimal.valueOf(minorUnits, scale(metric));
  }

  /** The minor units that most deltas are a multiple of: 1, 0.7 or 0.33. */
  long denomination(String metric) {
    return List.of(1L, 7L, 33L).get(scale(metric));
  }

  String namespace() {
    return name().toLowerCase(Locale.ROOT);
  }

  ZoneId zone() {
    return zone;
  }

  Map<String, Object> definition() {
    Map<String, Object> definition = new HashMap<>();
    definition.put("name", namespace());
    definition.put("metrics", METRICS.stream().map(this::definition).toList());
    if (this != UTC) {
      definition.put("time_zone", zone.getId());
    }
    if (!defaultRetention) {
      definition.put("retention", "hour=10000d,day=10000d");
    }
    return definition;
  }

  ZonedDateTime watermark() {
    return ZonedDateTime.of(2024, 11, 20, 14, 20, 30, 0, zone);
  }

  /** A time in the last 700 days, usually near the end or near a daylight saving transition. */
  ZonedDateTime randomTime(Random random) {
    int kind = random.nextInt(10);
    if (kind < 2 && this != UTC) {
      Instant change = zone.getRules().previousTransition(watermark().toInstant()).getInstant();
      return change
          .atZone(zone)
          .plusWeeks(random.nextInt(-1, 2))
          .plusSeconds(random.nextInt(-30_000, 30_000));
    }
    return watermark().minusSeconds(random.nextInt(86_400 * (kind < 3 ? 1 : kind < 7 ? 50 : 700)));
  }

  /** In random order, so that nearly all are late. Small deltas make ties and sums of 0 common. */
  List<Fact> facts(Random random) {
    List<Fact> facts = new ArrayList<>();
    for (int i = 0; i < 2_500; i++) {
      String metric = METRICS.get(random.nextInt(5) % 3);
      Map<String, String> labels = new TreeMap<>();
      for (String label : labels(metric)) {
        List<String> values = label.equals("country") ? COUNTRIES : DEVICES;
        labels.put(label, values.get(random.nextInt(values.size())));
      }
      labels.values().remove("none");
      String key = KEYS.get(Math.min(random.nextInt(KEYS.size()), random.nextInt(2 * KEYS.size())));
      long delta =
          random.nextInt(1, 4) * (random.nextInt(6) == 0 ? -1L : 1L) * denomination(metric);
      facts.add(new Fact(metric, key, randomTime(random).toInstant(), delta, labels));
    }
    // Short-lived keys, without which all keys would be in the first cohort.
    for (int visitor = 0; visitor < 60; visitor++) {
      ZonedDateTime last = randomTime(random);
      for (int visit = 0; visit < 5; visit++) {
        Instant time = last.minusHours(random.nextInt(1 + 100 * visit)).toInstant();
        long delta = random.nextInt(6) == 0 ? -1 : 1;
        facts.add(
            new Fact(METRICS.get(random.nextInt(3)), "visitor-" + visitor, time, delta, Map.of()));
      }
    }
    // Gives every range the same watermark, and so the same retention cutoff.
    for (String key : facts.stream().map(Fact::key).distinct().toList()) {
      facts.add(new Fact("views", key, watermark().toInstant(), 1, Map.of()));
    }
    Collections.shuffle(facts, random);
    return facts;
  }

  /** Whether the bucket of a level that starts at a time is retained. */
  boolean retains(Unit level, ZonedDateTime start) {
    int hours =
        switch (level) {
          case MINUTE -> 26;
          case HOUR -> 24 * (defaultRetention ? 40 : 10_000);
          case DAY -> 24 * (defaultRetention ? 400 : 10_000);
          default -> 24 * 100_000;
        };
    return level.plus(start, 1).isAfter(watermark().minusHours(hours));
  }

  /** Whether an interval consists of retained buckets of one level, as a span must. */
  boolean retainsSpan(Interval interval) {
    return Stream.of(Unit.MINUTE, Unit.HOUR, Unit.DAY, Unit.MONTH)
        .anyMatch(level -> interval.isWhole(level) && retains(level, interval.start()));
  }

  /** Whether retained buckets of at most a level add up to an interval. */
  boolean covers(Interval interval, Unit coarsest) {
    for (ZonedDateTime time = interval.start(); time.isBefore(interval.end()); ) {
      ZonedDateTime start = time;
      Optional<ZonedDateTime> next =
          Stream.of(Unit.MONTH, Unit.DAY, Unit.HOUR, Unit.MINUTE)
              .filter(level -> level.compareTo(coarsest) <= 0)
              .filter(level -> level.startsAt(start) && retains(level, start))
              .map(level -> level.plus(start, 1))
              .filter(end -> !end.isAfter(interval.end()))
              .findFirst();
      if (next.isEmpty()) {
        return false;
      }
      time = next.get();
    }
    return true;
  }
}
