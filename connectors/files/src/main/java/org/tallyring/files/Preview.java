package org.tallyring.files;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.NameRules;

/** Takes rows in place of a cluster, to show what would be counted. Not thread-safe. */
public final class Preview implements IncrementSink {

  private static final int EVENTS_SHOWN = 10;

  /** Accepts every name that a metric can have. */
  private static final Metrics METRICS =
      new Metrics() {
        @Override
        public @Nullable String require(String name) {
          return NameRules.violation("metric", name);
        }

        @Override
        public boolean existed(String name) {
          return false;
        }
      };

  /**
   * An event as it would be counted.
   *
   * @param where its file and line
   * @param time null for when it is recorded
   * @param user empty for nobody
   * @param hasId whether it counts once, however often it is recorded
   * @param labels what it can be broken down by
   */
  public record Event(
      String where,
      String key,
      String metric,
      @Nullable Instant time,
      long delta,
      String user,
      boolean hasId,
      Map<String, String> labels) {}

  private final List<Event> first = new ArrayList<>();
  private final SortedMap<LocalDate, Long> days = new TreeMap<>();
  private long events;
  private long lastDay = Long.MIN_VALUE;
  private long ofLastDay;

  /** A preview of nothing. */
  public Preview() {}

  /** Reads the files that were checked. */
  public Replay.Totals of(Replay replay) {
    return replay.run(METRICS, this);
  }

  @Override
  public boolean record(Row row) {
    events++;
    Long time = row.timeMillis();
    if (time != null) {
      // Most rows are of the day of the one before.
      long day = Math.floorDiv(time, 86_400_000L);
      if (day != lastDay) {
        addLastDay();
        lastDay = day;
      }
      ofLastDay++;
    }
    if (first.size() < EVENTS_SHOWN) {
      first.add(
          new Event(
              row.where(),
              new String(row.key(), StandardCharsets.UTF_8),
              row.metric(),
              time == null ? null : Instant.ofEpochMilli(time),
              row.delta(),
              new String(row.user(), StandardCharsets.UTF_8),
              row.eventId() != null,
              new TreeMap<>(row.labels())));
    }
    return true;
  }

  private void addLastDay() {
    if (ofLastDay > 0) {
      days.merge(
          Instant.ofEpochSecond(lastDay * 86_400).atZone(ZoneOffset.UTC).toLocalDate(),
          ofLastDay,
          Long::sum);
      ofLastDay = 0;
    }
  }

  /** The first events. */
  public List<Event> first() {
    return List.copyOf(first);
  }

  /** How many events there are of each day, in UTC; those without a time are not in it. */
  public SortedMap<LocalDate, Long> days() {
    addLastDay();
    return new TreeMap<>(days);
  }

  @Override
  public Outcome finish() {
    return new Outcome(events, 0, 0, null, false);
  }

  @Override
  public void close() {}
}
