package org.tallyring.query.plan;

import com.google.common.collect.ImmutableList;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/** A recurring part of the clock or the calendar that counts are grouped by. */
public enum Cycle {
  /** The hour on the zone's clock. */
  HOUR_OF_DAY(WindowLevel.HOUR, IntStream.range(0, 24).mapToObj(Integer::toString)),
  /** The day of the ISO week. */
  WEEKDAY(
      WindowLevel.DAY,
      Arrays.stream(DayOfWeek.values()).map(day -> day.name().toLowerCase(Locale.ROOT)));

  private final WindowLevel level;
  private final ImmutableList<String> values;

  Cycle(WindowLevel level, Stream<String> values) {
    this.level = level;
    this.values = values.collect(ImmutableList.toImmutableList());
  }

  /** The name in {@code by}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The names of the groups, in order. */
  public List<String> groups() {
    return values;
  }

  /** The coarsest buckets that lie in one group. */
  WindowLevel level() {
    return level;
  }

  int groupOf(long timeMillis, Calendar calendar) {
    return this == WEEKDAY
        ? calendar.dateOf(timeMillis).getDayOfWeek().ordinal()
        : calendar.hourOfDay(timeMillis);
  }
}
