package org.tallyring.topology.window;

/** Checks short timeouts against a wall clock, which may be set back. */
public final class Elapsed {

  /** A start time for which every wait has elapsed. */
  public static final long LONG_AGO = Long.MIN_VALUE;

  private Elapsed() {}

  /**
   * Returns whether a wait has elapsed. A start in the future counts as elapsed, because setting
   * the clock back by an hour would otherwise extend the wait by an hour.
   */
  public static boolean atLeast(long waitMillis, long sinceMillis, long nowMillis) {
    return nowMillis < sinceMillis || nowMillis - waitMillis >= sinceMillis;
  }
}
