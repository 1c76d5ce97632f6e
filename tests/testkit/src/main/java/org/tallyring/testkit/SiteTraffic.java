package org.tallyring.testkit;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Random;

/**
 * Generates the hourly counts of a site with a daily and a weekly cycle on a local clock.
 *
 * @param noise the standard deviation of a normal factor, on top of Poisson noise
 */
public record SiteTraffic(ZoneId zone, double noise, Random random) {

  /** Above this mean, a Poisson count is as good as normal. */
  private static final double LARGE = 200;

  /** The mean count of an hour, for a key with a weekday mean of 1. */
  public double cycle(long millis) {
    ZonedDateTime time = Instant.ofEpochMilli(millis).atZone(zone);
    return (1 + 0.8 * Math.cos((time.getHour() - 15) * Math.PI / 12))
        * (time.getDayOfWeek().getValue() > 5 ? 0.6 : 1);
  }

  /** A random count of the hour that contains a time. */
  public long count(double perHour, long millis) {
    double mean = perHour * cycle(millis) * Math.max(0, 1 + noise * random.nextGaussian());
    if (mean > LARGE) {
      return Math.round(mean + Math.sqrt(mean) * random.nextGaussian());
    }
    long count = 0;
    for (double time = random.nextExponential(); time < mean; time += random.nextExponential()) {
      count++;
    }
    return count;
  }
}
