package org.tallyring.topology.window;

import org.jspecify.annotations.Nullable;

/**
 * The buckets that a question is about.
 *
 * @param interval whole buckets
 * @param isSpan whether a sliding span was asked for, not a tumbling window
 * @param isWider whether the interval has more in it than was asked for, which then lies in it
 * @param state where in their life the buckets are
 * @param period the kind of window, if it is longer than the interval's buckets
 */
public record Resolved(
    Interval interval,
    boolean isSpan,
    boolean isWider,
    State state,
    @Nullable CalendarPeriod period) {

  /** Where in their life buckets are, by the clock of the one who resolves. */
  public enum State {
    /** One window that contains the present moment, or all time: the shards publish it. */
    OPEN,
    /** The lateness of the last one is not over, or it has not begun: its counts still grow. */
    CHANGING,
    /** The lateness of the last one is over: only late corrections change the counts. */
    FINAL
  }

  /** A span, or a window that is one bucket. */
  public Resolved(Interval interval, boolean isSpan, boolean isWider, State state) {
    this(interval, isSpan, isWider, state, null);
  }

  /** What was asked for and no more. */
  public Resolved(Interval interval, boolean isSpan, State state) {
    this(interval, isSpan, false, state);
  }

  /** Whether the lateness of all buckets is over. */
  public boolean isFinal() {
    return state == State.FINAL;
  }
}
