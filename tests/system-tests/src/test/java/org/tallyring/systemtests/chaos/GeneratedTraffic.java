package org.tallyring.systemtests.chaos;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Random increments with recent event times.
 *
 * <p>Half go to a few hot keys, and half to any key, so that all ranges are written to. Event times
 * fall into the current hour, the two hours before it, and yesterday.
 */
public final class GeneratedTraffic implements Traffic {

  private static final List<String> METRICS = List.of("clicks", "purchases");
  private static final int KEYS = 2_000;
  private static final int HOT_KEYS = 50;
  private static final long HOUR_MILLIS = 3_600_000;

  /** The ages of event times, in hours. The hours in between stay empty. */
  private static final int[] AGES = {0, 0, 0, 1, 2, 24};

  private final List<String> keys =
      IntStream.range(0, KEYS).mapToObj(number -> "product-" + number).toList();
  private final Random random;

  public GeneratedTraffic(long seed) {
    random = new Random(seed);
  }

  @Override
  public List<String> keys() {
    return keys;
  }

  @Override
  public List<String> metrics() {
    return METRICS;
  }

  @Override
  public Step next() {
    int key = random.nextBoolean() ? random.nextInt(HOT_KEYS) : random.nextInt(KEYS);
    int metric = random.nextInt(METRICS.size());
    int delta = 1 + random.nextInt(3);
    long time = System.currentTimeMillis() - AGES[random.nextInt(AGES.length)] * HOUR_MILLIS;
    return new Step(key, metric, delta, time);
  }
}
