package org.tallyring.topology.window;

/** Short waits by a wall clock, which somebody may set back. */
public final class Elapsed {

  /** A moment since which every wait is over. */
  public static final long LONG_AGO = Long.MIN_VALUE;

  private Elapsed() {}

  /**
   * Whether a wait is over. It is when the clock says that it has not begun yet: a clock that is
   * set back by an hour would otherwise make it an hour longer.
   */
  public static boolean atLeast(long waitMillis, long sinceMillis, long nowMillis) {
    return nowMillis < sinceMillis || nowMillis - waitMillis >= sinceMillis;
  }
}
