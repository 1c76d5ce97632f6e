package org.tallyring.systemtests.chaos;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Checks the bounds of reads: a count must include everything acknowledged before the query was
 * sent, and nothing that was never sent. Thread-safe.
 *
 * <p>A cell is a pair of key and metric. The caller numbers the cells.
 */
final class ReadCheck {

  private final AtomicLongArray sent;
  private final AtomicLongArray acknowledged;
  private final AtomicLong stale = new AtomicLong();
  private final Differences wrong = new Differences();

  ReadCheck(int cells) {
    sent = new AtomicLongArray(cells);
    acknowledged = new AtomicLongArray(cells);
  }

  /** Must be called before the increment is sent. */
  void sending(int cell, long delta) {
    sent.addAndGet(cell, delta);
  }

  void acknowledged(int cell, long delta) {
    acknowledged.addAndGet(cell, delta);
  }

  /** The minimum count that a query sent from now on must return. */
  long atLeast(int cell) {
    return acknowledged.get(cell);
  }

  /**
   * Checks a returned count.
   *
   * @param description identifies the read in the message
   * @param atLeast the result of {@link #atLeast} before the query was sent
   */
  void verify(String description, int cell, long atLeast, long count) {
    long atMost = sent.get(cell);
    if (count >= atLeast && count <= atMost) {
      return;
    }
    if (count < atLeast) {
      stale.incrementAndGet();
    }
    wrong.add("read of %s: %d (expected: %d..%d)".formatted(description, count, atLeast, atMost));
  }

  /** The number of reads that missed an acknowledged increment. */
  long stale() {
    return stale.get();
  }

  /** Describes the first wrong reads. */
  List<String> descriptions() {
    return wrong.first();
  }
}
