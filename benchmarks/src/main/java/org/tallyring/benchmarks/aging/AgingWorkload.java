package org.tallyring.benchmarks.aging;

import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.load.keys.ZipfKeys;

/** Generates the events of a run, one day at a time. The same day always has the same events. */
enum AgingWorkload {

  /** A shop with 5,000,000 events a day, each with one of 20 countries and 5 devices. */
  SHOP {
    @Override
    void generate(Day day, Consumer<Event> events) {
      Random random = day.random();
      for (long i = 0; i < SHOP_EVENTS; i++) {
        events.accept(shopEvent(day.startMillis() + i * Day.MILLIS / SHOP_EVENTS, random));
      }
    }
  },

  /** 10,000 events a second, summed per bucket of the finest level that default retention keeps. */
  SUMS {
    @Override
    void generate(Day day, Consumer<Event> events) {
      Random random = day.random();
      for (long offset = 0; offset < Day.MILLIS; ) {
        long age = (day.daysLeft() + 1) * Day.MILLIS - offset;
        long width = age <= 26 * HOUR ? MINUTE : age <= 40 * Day.MILLIS ? HOUR : Day.MILLIS;
        double meanOfFirst = width * 10.0 / HARMONIC;
        for (int rank = 0; rank < KEYS; rank++) {
          long delta = poisson(meanOfFirst / (rank + 1), random);
          if (delta > 0) {
            events.accept(new Event(rank, day.startMillis() + offset, delta, -1, -1, null));
          }
        }
        offset += width;
      }
    }
  },

  /**
   * 1,000,000 events a day, each with a random UUID. Ids expire by arrival time, so none expires
   * during a run.
   */
  IDS {
    @Override
    void generate(Day day, Consumer<Event> events) {
      Random random = day.random();
      for (int i = 0; i < ID_EVENTS; i++) {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        events.accept(new Event(RANKS.choose(random), day.startMillis(), 1, -1, -1, id));
      }
    }
  };

  static final int KEYS = 1_000_000;
  static final int COUNTRY_COUNT = 20;
  static final int DEVICE_COUNT = 5;

  private static final long SHOP_EVENTS = 5_000_000;
  private static final int ID_EVENTS = 1_000_000;
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final ZipfKeys RANKS = new ZipfKeys(KEYS, 1);
  private static final ZipfKeys COUNTRIES = new ZipfKeys(COUNTRY_COUNT, 1);
  private static final ZipfKeys DEVICES = new ZipfKeys(DEVICE_COUNT, 1);
  private static final double HARMONIC =
      IntStream.rangeClosed(1, KEYS).mapToDouble(rank -> 1.0 / rank).sum();

  /**
   * One day of a run.
   *
   * @param daysLeft how many days follow it
   */
  record Day(long startMillis, int daysLeft) {

    static final long MILLIS = 86_400_000;

    Random random() {
      return new Random(new SplittableRandom(daysLeft).nextLong());
    }
  }

  /**
   * One increment.
   *
   * @param country negative without labels
   */
  record Event(int rank, long timeMillis, long delta, int country, int device, @Nullable UUID id) {}

  abstract void generate(Day day, Consumer<Event> events);

  /** An event with a random key, country and device. */
  static Event shopEvent(long timeMillis, Random random) {
    return new Event(
        RANKS.choose(random),
        timeMillis,
        1,
        COUNTRIES.choose(random),
        DEVICES.choose(random),
        null);
  }

  private static long poisson(double mean, Random random) {
    if (mean > 16) {
      return Math.round(mean + Math.sqrt(mean) * random.nextGaussian());
    }
    double rest = random.nextDouble();
    if (rest < 1 - mean) {
      return 0;
    }
    long count = 0;
    for (double chance = Math.exp(-mean); rest >= chance && chance > 0; chance *= mean / ++count) {
      rest -= chance;
    }
    return count;
  }
}
