package org.tallyring.node.demo;

import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A time interval whose traffic is generated in one step. Older slots are longer.
 *
 * <p>The increments of a slot depend on the slot alone, and their source positions rise with time.
 * A slot's positions are below those of every shorter slot inside it. So the cluster drops a
 * regenerated slot as duplicates, even if an earlier run recorded that time in shorter slots.
 *
 * @param start seconds since 1970, a multiple of the length
 * @param seconds the length
 */
record Slot(long start, int seconds) {

  static final int MINUTE = 60;
  static final int HOUR = 3_600;
  static final int DAY = 86_400;

  private static final int POSITION_BITS = 16;

  /** Longest first. */
  private static final List<Level> LEVELS =
      List.of(
          // Older than the 30-day view and the history of a usual hour.
          new Level(12 * HOUR, 36 * DAY),
          // The last full hour is in minutes, so that a chart of the recent minutes is smooth.
          new Level(HOUR, HOUR),
          new Level(MINUTE, 0),
          new Level(1, 0));

  /** A length of slots, and how long ago such a slot must have ended. */
  private record Level(int seconds, int minAgeSeconds) {}

  /** The longest slot from {@code start} that is old enough at {@code now}. */
  static Optional<Slot> next(long start, long now) {
    return LEVELS.stream()
        .filter(level -> start % level.seconds() == 0)
        .filter(level -> start + level.seconds() + level.minAgeSeconds() <= now)
        .findFirst()
        .map(level -> new Slot(start, level.seconds()));
  }

  long end() {
    return start + seconds;
  }

  /** UTC days since 1970. */
  long day() {
    return start / DAY;
  }

  /** The source part. Each day is one, so days can be loaded in any order. */
  String part() {
    return LocalDate.ofEpochDay(day()).toString();
  }

  /** The source position of the first increment. There is room for 65,536. */
  long firstPosition() {
    long level = LEVELS.stream().filter(longer -> longer.seconds() > seconds).count();
    return (start % DAY * LEVELS.size() + level) << POSITION_BITS;
  }

  /** A generator that is seeded by this slot. */
  SplittableRandom random() {
    return new SplittableRandom(start * DAY + seconds);
  }

  /** A random event time in this slot. */
  long anyMillis(SplittableRandom random) {
    return start * 1_000 + random.nextInt(seconds * 1_000);
  }
}
