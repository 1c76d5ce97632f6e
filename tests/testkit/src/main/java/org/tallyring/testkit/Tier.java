package org.tallyring.testkit;

/** The JUnit tags that move a test out of {@code mvn verify}. Each is also a Maven profile. */
public final class Tier {

  /**
   * Slow tests that need no other program: those that start ZooKeeper, bookies or a standalone, or
   * wait for a real timeout.
   */
  public static final String EXTENDED = "extended";

  /**
   * Tests that need another program, root or a standalone with unusual settings, and tests of the
   * packages and of the manual's pages.
   */
  public static final String INTEGRATIONS = "integrations";

  /** Tests of several server processes, which need both cores: faults, growth and upgrades. */
  public static final String CLUSTERS = "clusters";

  /** Runs that are too long for CI. */
  public static final String SOAK = "soak";

  private Tier() {}

  /** Whether this is a soak, in which the tests of all tiers use their full sizes. */
  public static boolean isSoak() {
    return SOAK.equals(System.getProperty("tally.tier"));
  }

  /** Whether this is a plain {@code mvn verify}. */
  public static boolean isDefault() {
    return "default".equals(System.getProperty("tally.tier"));
  }
}
