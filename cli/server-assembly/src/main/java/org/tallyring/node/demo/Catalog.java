package org.tallyring.node.demo;

import com.google.common.collect.ImmutableMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import org.tallyring.client.Attributes;

/**
 * The shop's products and their popularity over time.
 *
 * <p>Popularity follows Zipf's law and drifts over weeks. Each day one product from the long tail
 * takes off, and fades over the next two days.
 */
final class Catalog {

  static final int SIZE = 100;

  static final String NAME = "name";
  static final String CATEGORY = "category";
  static final String IN_STOCK = "in_stock";

  private static final List<String> STYLES =
      List.of(
          "nordic", "vintage", "compact", "classic", "rustic", "modern", "slim", "sturdy", "studio",
          "coastal");
  private static final List<String> MATERIALS =
      List.of("oak", "walnut", "bamboo", "steel", "copper", "glass", "cork", "marble", "rattan");

  /** The category of each kind of product, in the order that the generated products depend on. */
  private static final ImmutableMap<String, String> CATEGORIES =
      ImmutableMap.of(
          "lamp", "decor/lighting",
          "desk", "furniture/office",
          "chair", "furniture/seating",
          "tray", "kitchen/serving",
          "clock", "decor/wall",
          "vase", "decor/vases",
          "shelf", "furniture/office",
          "mirror", "decor/wall",
          "planter", "garden/planters",
          "stool", "furniture/seating");

  /** Each minute one product sells out, for this long. */
  private static final int SOLD_OUT_MINUTES = 8;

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
      for (String item : CATEGORIES.keySet()) {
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

  /** The attributes of a product in a minute since 1970. Each hour, another one is on clearance. */
  Attributes attributes(int index, long minute) {
    String key = product(index).name();
    String item = key.substring(key.lastIndexOf('-') + 1);
    // The factors have no divisor in common with SIZE, so every product has its turn.
    boolean onClearance = minute / 60 * 13 % SIZE == index;
    return Attributes.of(key)
        .set(NAME, Character.toUpperCase(key.charAt(0)) + key.substring(1).replace('-', ' '))
        .set(
            CATEGORY, onClearance ? "sale/clearance" : Objects.requireNonNull(CATEGORIES.get(item)))
        .set(IN_STOCK, Boolean.toString((minute + index * 37L) % SIZE >= SOLD_OUT_MINUTES));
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
