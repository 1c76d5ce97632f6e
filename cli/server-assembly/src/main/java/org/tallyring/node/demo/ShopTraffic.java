package org.tallyring.node.demo;

import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.tallyring.client.Increment;
import org.tallyring.node.demo.Audience.Segment;
import org.tallyring.node.demo.Catalog.Product;

/**
 * Generates views, clicks, purchases and revenue, keyed by product.
 *
 * <p>An increment stands for a group of visitors, so an hour costs about as much as a minute.
 */
final class ShopTraffic implements Traffic {

  static final String VIEWS = "views";
  static final String CLICKS = "clicks";
  static final String PURCHASES = "purchases";
  static final String REVENUE = "revenue";

  private static final int VIEWS_PER_SECOND = 40;

  /** A product with a larger share is split into several groups, which smooths the breakdowns. */
  private static final double SHARE_PER_GROUP = 0.03;

  private final Catalog catalog = new Catalog();

  /** The views of an average day in the season of a day. */
  static double viewsPerDay(long day) {
    return Audience.season(day) * VIEWS_PER_SECOND * Slot.DAY;
  }

  @Override
  public void generate(Slot slot, Consumer<Increment> sink) {
    SplittableRandom random = slot.random();
    double views = VIEWS_PER_SECOND * slot.seconds() * Audience.activity(slot);
    double[] shares = catalog.shares(slot);
    for (int i = 0; i < shares.length; i++) {
      int groups = (int) Math.ceil(shares[i] / SHARE_PER_GROUP);
      for (int group = 0; group < groups; group++) {
        double expected = views * shares[i] / groups * random.nextDouble(0.8, 1.2);
        visit(catalog.product(i), expected, slot.anyMillis(random), random, sink);
      }
    }
  }

  private static void visit(
      Product product,
      double expectedViews,
      long timeMillis,
      SplittableRandom random,
      Consumer<Increment> sink) {
    Segment segment = Audience.draw(random);
    long views = Audience.round(expectedViews, random);
    long clicks = Audience.round(views * product.clickRate(), random);
    long purchases = Audience.round(clicks * product.purchaseRate() * segment.conversion(), random);
    if (views > 0) {
      sink.accept(segment.increment(VIEWS, product.name(), views, timeMillis));
    }
    if (clicks > 0) {
      sink.accept(segment.increment(CLICKS, product.name(), clicks, timeMillis));
    }
    if (purchases > 0) {
      sink.accept(segment.increment(PURCHASES, product.name(), purchases, timeMillis));
      sink.accept(
          segment.increment(REVENUE, product.name(), purchases * product.priceCents(), timeMillis));
    }
  }
}
