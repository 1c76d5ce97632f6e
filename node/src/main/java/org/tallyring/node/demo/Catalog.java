package org.tallyring.node.demo;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * The shop's products and their popularity over time.
 *
 * <p>Popularity follows Zipf's law and drifts over weeks. Each day one product from the long tail
 * takes off, and fades over the next two days.
 */
final class Catalog {

  static final int SIZE = 100;

  private static final List<String> STYLES =
      List.of(
          "nordic", "vintage", "compact", "classic", "rustic", "modern", "slim", "sturdy", "studio",
          "coastal");
  private static final List<String> MATERIALS =
      List.of("oak", "walnut", "bamboo", "steel", "copper", "glass", "cork", "marble", "rattan");
  private static final List<String> ITEMS =
      List.of(
          "lamp", "desk", "chair", "tray", "clock", "vase", "shelf", "mirror", "planter", "stool");

  /** The first product of the long tail. */
  private static final int TAIL = 29;

  /** The extra weight of a product on the day it takes off, and after. The top product has 1. */
  private static final double[] TAKE_OFF = {1.5, 0.25, 0.06};

  /**
   * A product.
   *
   * @param clickRate clicks per view
   * @param purchaseRate purchases per click
   * @param driftDays the period of its popularity's drift
   */
  record Product(
      String name, long priceCents, double clickRate, double purchaseRate, double driftDays) {}

  private final List<Product> products = new ArrayList<>();

  Catalog() {
    Random random = new Random(SIZE);
    for (String style : STYLES) {
      for (String item : ITEMS) {
        products.add(
            new Product(
                style + "-" + MATERIALS.get(random.nextInt(MATERIALS.size())) + "-" + item,
                (9 + random.nextInt(70)) * 100L + 95,
                0.2 + 0.2 * random.nextDouble(),
                0.03 + 0.06 * random.nextDouble(),
                50 + 70 * random.nextDouble()));
      }
    }
    Collections.shuffle(products, random);
  }

  Product product(int index) {
    return products.get(index);
  }

  /** The index of the product that takes off on a day. It recurs after 71 days. */
  static int takingOff(long day) {
    return TAIL + (int) (day * 31 % (SIZE - TAIL));
  }

  /** Each product's share of the views in a slot. */
  double[] shares(Slot slot) {
    double days = (double) slot.start() / Slot.DAY;
    SplittableRandom daily = new SplittableRandom(slot.day());
    double[] shares = new double[SIZE];
    for (int i = 0; i < SIZE; i++) {
      double drift = 1 + 0.15 * StrictMath.sin(2 * Math.PI * days / product(i).driftDays());
      shares[i] = drift * daily.nextDouble(0.9, 1.1) * 2 / (i + 2);
    }
    for (int age = 0; age < TAKE_OFF.length; age++) {
      shares[takingOff(slot.day() - age)] += TAKE_OFF[age];
    }
    double sum = 0;
    for (double share : shares) {
      sum += share;
    }
    for (int i = 0; i < SIZE; i++) {
      shares[i] /= sum;
    }
    return shares;
  }
}
