package org.tallyring.shardserver.engine.state;

/** What stored bytes must fulfil: they may be cut off, damaged or somebody else's. */
public final class SnapshotChecks {

  private SnapshotChecks() {}

  /**
   * Refuses.
   *
   * @param otherwise what is wrong if the condition does not hold
   */
  public static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalArgumentException(otherwise);
    }
  }

  /** Refuses a number of a snapshot that is not what the rest of it says. */
  public static void requireEqual(String name, long actual, long expected) {
    if (actual != expected) {
      throw new IllegalArgumentException(
          "snapshot " + name + ": " + actual + " (expected: " + expected + ")");
    }
  }
}
