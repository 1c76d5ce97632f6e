package org.tallyring.shardserver.engine.label;

/** Validates snapshot contents, which may be truncated, corrupt or from another range. */
public final class SnapshotChecks {

  private SnapshotChecks() {}

  /** Throws {@link IllegalArgumentException} with the message unless the condition holds. */
  public static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /**
   * Throws {@link IllegalArgumentException} if a number disagrees with the rest of the snapshot.
   */
  public static void requireEqual(String name, long actual, long expected) {
    if (actual != expected) {
      throw new IllegalArgumentException(
          "snapshot " + name + ": " + actual + " (expected: " + expected + ")");
    }
  }
}
