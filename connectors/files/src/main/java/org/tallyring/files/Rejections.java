package org.tallyring.files;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.RowParser;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Counts rejected input. Reports only the first few rejections, so that a bad file does not flood
 * the output. Thread-safe.
 */
public final class Rejections {

  static final int SHOWN = 5;

  private final Consumer<String> messages;
  private final AtomicLong count = new AtomicLong();
  private final AtomicLong reported = new AtomicLong();

  /** Creates a counter. Its messages quote the input, including any control characters. */
  public Rejections(Consumer<String> messages) {
    this.messages = messages;
  }

  /**
   * Counts a rejection.
   *
   * @param where {@code file:line}, or a description of the input if the line is unknown
   */
  public void add(String where, String reason) {
    add(where, reason, 1);
  }

  /** Counts several rejections that have one message. */
  void add(String where, String reason, long rows) {
    count.addAndGet(rows);
    long number = reported.incrementAndGet();
    if (number <= SHOWN) {
      messages.accept(where + ": rejected: " + reason);
    }
    if (number == SHOWN + 1) {
      messages.accept("more rejected lines follow; only the first " + SHOWN + " are shown");
    }
  }

  public long count() {
    return count.get();
  }

  /** A sink that passes valid rows on, and counts the others. */
  RowParser.Sink sink(String file, Predicate<InputRow> consumer) {
    return new RowParser.Sink() {
      @Override
      public boolean accept(InputRow row) {
        return consumer.test(row);
      }

      @Override
      public void reject(long line, ErrorReason reason, String message) {
        add(file + ":" + line, message);
      }
    };
  }
}
