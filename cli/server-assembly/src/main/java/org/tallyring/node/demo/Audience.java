package org.tallyring.node.demo;

import java.time.LocalDate;
import java.util.List;
import java.util.SplittableRandom;
import org.tallyring.client.Increment;

/** Models when the shop's visitors come, from which country and on which device. */
final class Audience {

  static final String COUNTRY = "country";
  static final String DEVICE = "device";

  private static final List<String> COUNTRIES =
      List.of("US", "DE", "GB", "FR", "NL", "CA", "JP", "BR");
  private static final int[] COUNTRY_PERCENT = {31, 21, 14, 11, 8, 6, 5, 4};
  private static final List<String> DEVICES = List.of("phone", "desktop", "tablet");
  private static final int[] DEVICE_PERCENT = {56, 35, 9};

  /** Monday first. */
  private static final double[] WEEKDAYS = {1.0, 0.94, 0.92, 0.95, 0.86, 1.1, 1.23};

  private static final int PEAK_HOUR = 17;

  /** The shop grows through the year, and falls back after the holidays. */
  private static final int HOLIDAYS_END_DAY = 14;

  private static final double YEARLY_GROWTH = 3;

  private Audience() {}

  /** The traffic of a slot with a daily, weekly and yearly cycle; about 1 in December. */
  static double activity(Slot slot) {
    double days = (slot.start() + slot.seconds() / 2.0) / Slot.DAY;
    double daily = 1 + 0.55 * StrictMath.cos(2 * Math.PI * (days - PEAK_HOUR / 24.0));
    double weekly = WEEKDAYS[LocalDate.ofEpochDay(slot.day()).getDayOfWeek().getValue() - 1];
    return daily
        * weekly
        * season(slot.day())
        * new SplittableRandom(slot.day()).nextDouble(0.95, 1.05);
  }

  /** The yearly cycle on a day since 1970. */
  static double season(long day) {
    double year = LocalDate.ofEpochDay(day - HOLIDAYS_END_DAY).getDayOfYear() / 365.0;
    return StrictMath.pow(YEARLY_GROWTH, year - 1);
  }

  /** Rounds up or down at random, so that the mean is preserved. */
  static long round(double expected, SplittableRandom random) {
    return (long) (expected + random.nextDouble());
  }

  static Segment draw(SplittableRandom random) {
    return new Segment(
        draw(COUNTRIES, COUNTRY_PERCENT, random), draw(DEVICES, DEVICE_PERCENT, random));
  }

  private static String draw(List<String> values, int[] percent, SplittableRandom random) {
    int index = 0;
    for (int rest = random.nextInt(100); rest >= percent[index]; index++) {
      rest -= percent[index];
    }
    return values.get(index);
  }

  /** The label values of a visitor. */
  record Segment(String country, String device) {

    /** How likely a purchase is, relative to the average. */
    double conversion() {
      return device.equals("desktop") ? 1.35 : 0.8;
    }

    Increment increment(String metric, String key, long delta, long timeMillis) {
      return Increment.builder(metric, key)
          .delta(delta)
          .eventTimeMillis(timeMillis)
          .label(COUNTRY, country)
          .label(DEVICE, device)
          .build();
    }
  }
}
