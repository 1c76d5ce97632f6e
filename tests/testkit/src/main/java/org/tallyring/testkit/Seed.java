package org.tallyring.testkit;

/** The seed of all randomized tests: fixed by default, so that a build is repeatable. */
public final class Seed {

  private Seed() {}

  /** Returns the property {@code tally.seed}. A failed test prints it. */
  public static long get() {
    return Long.parseLong(System.getProperty("tally.seed", "1"));
  }
}
