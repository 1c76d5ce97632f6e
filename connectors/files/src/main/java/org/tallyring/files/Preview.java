package org.tallyring.files;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.InputRow;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.topology.window.WindowLevel;

/**
 * A sink for dry runs, which collects what would be counted instead of sending it. Not thread-safe.
 */
public final class Preview implements IncrementSink {

  private static final int EVENTS_SHOWN = 10;

  /** How far an event time may be ahead of a shard's clock. */
  private static final Duration MAX_AHEAD = Duration.ofMinutes(5);

  /**
   * An event as it would be counted.
   *
   * @param where its file and line
   * @param time null for the time of recording
   * @param user empty for none
   * @param hasId whether it has an event id, and so is deduplicated
   */
  public record Event(
      String where,
      String key,
      String metric,
      @Nullable Instant time,
      Number delta,
      String user,
      boolean hasId,
      Map<String, String> labels) {}

  private final List<Event> first = new ArrayList<>();
  private final SortedMap<LocalDate, Long> days = new TreeMap<>();
  private final @Nullable String source;
  private final Rejections rejections;
  private final InstantSource clock;
  private long events;
  private long lastDay = Long.MIN_VALUE;
  private long lastDayEvents;

  /**
   * Creates an empty preview.
   *
   * @param source the source that the files belong to; null for none
   * @param rejections receives the rows that a shard would reject
   * @param clock stands in for the clock of the shards
   */
  public Preview(@Nullable String source, Rejections rejections, InstantSource clock) {
    this.source = source;
    this.rejections = rejections;
    this.clock = clock;
  }

  /**
   * Reads the checked files as {@code --create} would import them into a new namespace.
   *
   * @throws ConnectorException if the import would record nothing
   */
  public Replay.Totals of(Replay replay) {
    Set<String> labels = replay.plan().columns().labels().keySet();
    NewScales scales = replay.newScales();

    NamespaceMetrics metrics =
        new NamespaceMetrics(
            NamespaceDefinition.getDefaultInstance(),
            labels,
            metric -> {
              if (labels.contains(metric)) {
                throw ConnectorException.failed(
                    "label "
                        + metric
                        + " has the name of a metric; rename it with --label NAME=COL");
              }
              return scales.define(metric);
            });
    SourceCheck check =
        new SourceCheck(
            new ImportHistory(source, List.of()),
            replay,
            NamespaceDefinition.getDefaultInstance(),
            /* follows= */ false,
            note -> {});
    LogPositions positions = check.positions();
    replay.files().settle(metrics, positions, /* detectsMarks= */ true);
    replay.files().inspectDeltas(scales, metrics);
    replay.requireMetric(metrics);
    check.check(metrics);
    return replay.run(metrics, positions, this);
  }

  @Override
  public boolean record(InputRow row, LogPositions.@Nullable Position position) {
    Long time = row.timeMillis();
    if (time != null
        && (time < WindowLevel.MIN_TIME_MILLIS || time > clock.millis() + MAX_AHEAD.toMillis())) {
      rejections.add(
          row.where(),
          "time: "
              + Instant.ofEpochMilli(time)
              + " (expected: from the year 1 to "
              + MAX_AHEAD.toMinutes()
              + " minutes after now)");
      return true;
    }
    events++;
    if (time != null) {
      // Most rows have the same day as the previous one, so this avoids a map update per row.
      long day = Math.floorDiv(time, 86_400_000L);
      if (day != lastDay) {
        flushLastDay();
        lastDay = day;
      }
      lastDayEvents++;
    }
    for (int i = 0; i < row.amounts().size() && first.size() < EVENTS_SHOWN; i++) {
      InputRow.Amount amount = row.amounts().get(i);
      first.add(
          new Event(
              row.where(),
              new String(row.key(), StandardCharsets.UTF_8),
              amount.metric(),
              time == null ? null : Instant.ofEpochMilli(time),
              Decimals.of(amount.minorUnits(), amount.number().scale()),
              new String(row.user(), StandardCharsets.UTF_8),
              row.eventId() != null,
              new TreeMap<>(row.labels())));
    }
    return true;
  }

  private void flushLastDay() {
    if (lastDayEvents > 0) {
      days.merge(
          Instant.ofEpochSecond(lastDay * 86_400).atZone(ZoneOffset.UTC).toLocalDate(),
          lastDayEvents,
          Long::sum);
      lastDayEvents = 0;
    }
  }

  /** The first events. */
  public List<Event> first() {
    return List.copyOf(first);
  }

  /** The number of events per UTC day, excluding events without a time. */
  public SortedMap<LocalDate, Long> days() {
    flushLastDay();
    return new TreeMap<>(days);
  }

  @Override
  public Outcome finish() {
    return new Outcome(events, 0, 0, null, false);
  }
}
