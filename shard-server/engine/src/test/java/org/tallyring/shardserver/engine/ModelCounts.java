package org.tallyring.shardserver.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The oracle of {@link AllOperationsModelTest}: a list of the counted increments. It follows the
 * manual, and has no slots, buckets or files.
 */
final class ModelCounts {

  static final long DAY = 86_400_000;

  /** One increment. Instances are compared by identity, so that an undo removes only its own. */
  static final class Hit {
    final String metric;
    final String key;
    final long timeMillis;
    final long delta;
    final String country;
    final String id;

    Hit(String metric, String key, long timeMillis, long delta, String country, String id) {
      this.metric = metric;
      this.key = key;
      this.timeMillis = timeMillis;
      this.delta = delta;
      this.country = country;
      this.id = id;
    }
  }

  private record Event(String key, String id) {}

  final List<Hit> counted = new ArrayList<>();

  /** The UTC day on which each key was last active. */
  final Map<String, Long> activeDays = new TreeMap<>();

  private final Map<Event, Long> acceptedAt = new HashMap<>();

  /** Counts an increment, unless its event id was counted within the horizon. */
  boolean add(Hit hit, long nowMillis, long horizonMillis) {
    Event event = new Event(hit.key, hit.id);
    if (!hit.id.isEmpty()
        && acceptedAt.containsKey(event)
        && nowMillis - acceptedAt.get(event) <= horizonMillis) {
      return false;
    }
    acceptedAt.put(event, nowMillis);
    counted.add(hit);
    activeDays.merge(hit.key, hit.timeMillis / DAY, Math::max);
    return true;
  }

  void delete(Predicate<String> keys) {
    counted.removeIf(hit -> keys.test(hit.key));
    activeDays.keySet().removeIf(keys);
  }

  void clear(String metric) {
    counted.removeIf(hit -> hit.metric.equals(metric));
  }

  void forgetIds(Predicate<String> keys, long beforeMillis) {
    acceptedAt
        .entrySet()
        .removeIf(id -> keys.test(id.getKey().key) && id.getValue() < beforeMillis);
  }

  void markAllActive(long nowMillis) {
    activeDays.replaceAll((key, day) -> nowMillis / DAY);
  }

  boolean hasCounts(String key) {
    return counted.stream().anyMatch(hit -> hit.key.equals(key));
  }

  /** The sum of the matching deltas or, for users, the number of distinct ones. */
  long count(String metric, boolean ofUsers, String key, Interval time, Predicate<Hit> filter) {
    LongStream deltas =
        counted.stream()
            .filter(hit -> hit.metric.equals(metric) && hit.key.equals(key) && filter.test(hit))
            .filter(hit ->
                time.level() == WindowLevel.ALL
                    || (hit.timeMillis >= time.startMillis() && hit.timeMillis < time.endMillis()))
            .mapToLong(hit -> hit.delta);
    return ofUsers ? deltas.distinct().count() : deltas.sum();
  }
}
