package org.tallyring.benchmarks.catalog;

import java.util.Arrays;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import org.tallyring.load.keys.ZipfKeys;

/** The generated products and sales of a marketplace. Equal sizes give equal data. */
record Catalog(int products, int salesPerDay) {
  static final int CATEGORIES = 3_000;
  static final int DAYS = 30;
  static final int WRITES_PER_SECOND = 10_000;
  static final int QUERIES_PER_SECOND = 500;
  static final int BADGE_CALLS_PER_SECOND = 50;
  static final int BADGES = 48;

  private static final int SELLERS = 20_000;
  private static final double SKEW = 0.8;

  /** Receives one sale. */
  interface Sales {
    void add(int product, int daysAgo, long millisOfDay);
  }

  /** One of 15 departments, with 10 aisles of 20 shelves each. */
  static String path(int category) {
    return "dept-" + category / 200 + "/aisle-" + category / 20 + "/shelf-" + category;
  }

  static int category(int product) {
    return scatter(product, 1, CATEGORIES);
  }

  static int seller(int product) {
    return scatter(product, 2, SELLERS);
  }

  static boolean inStock(int product) {
    return scatter(product, 3, 5) > 0;
  }

  private static int scatter(int product, int salt, int bound) {
    return new SplittableRandom(4L * product + salt).nextInt(bound);
  }

  ZipfKeys demand() {
    return new ZipfKeys(products, SKEW);
  }

  /** Generates the sales in time order. Every product sells on the first day. */
  void history(Sales sales) {
    for (int product = 0; product < products; product++) {
      sales.add(product, DAYS, 0);
    }
    ZipfKeys demand = demand();
    Random random = new Random(1);
    for (int daysAgo = DAYS; daysAgo > 0; daysAgo--) {
      for (int sale = 0; sale < salesPerDay; sale++) {
        sales.add(demand.choose(random), daysAgo, 86_400_000L * sale / salesPerDay);
      }
    }
  }

  /** Prints the latencies of one load, which are in milliseconds. */
  static void report(String load, double[] millis, double seconds) {
    Arrays.sort(millis);
    System.out.printf(
        Locale.ROOT,
        "%-44s %,7.0f/s   p50 %8.1f ms   p99 %8.1f ms%n",
        load,
        millis.length / seconds,
        millis[millis.length / 2],
        millis[(int) (0.99 * millis.length)]);
  }
}
