package org.tallyring.topology.window;

import org.jspecify.annotations.Nullable;

/**
 * The buckets that a time selection resolves to.
 *
 * @param interval whole buckets
 * @param isSpan whether the query is for a sliding span, not a tumbling window
 * @param isWider whether the interval strictly contains the requested time
 * @param isExact false for a short span whose rounding to buckets changes its counts noticeably
 * @param state whether the counts can still change
 * @param period the kind of window, if it is longer than the interval's buckets
 */
public record Resolved(
    Interval interval,
    boolean isSpan,
    boolean isWider,
    boolean isExact,
    State state,
    @Nullable CalendarPeriod period) {

  /** The lifecycle state of buckets, by the resolving server's clock. */
  public enum State {
    /** The window that contains the current time, or all time. The shards publish it. */
    OPEN,
    /** The last bucket has not ended, or is within its lateness: its counts still grow. */
    CHANGING,
    /** The last bucket's lateness has passed: only late corrections change the counts. */
    FINAL
  }

  /** Creates a span, or a window that is one bucket. */
  public Resolved(Interval interval, boolean isSpan, boolean isWider, State state) {
    this(interval, isSpan, isWider, true, state, null);
  }

  /** Creates a result that is no wider than requested. */
  public Resolved(Interval interval, boolean isSpan, State state) {
    this(interval, isSpan, false, state);
  }

  /** Returns whether the lateness of all buckets has passed. */
  public boolean isFinal() {
    return state == State.FINAL;
  }
}
