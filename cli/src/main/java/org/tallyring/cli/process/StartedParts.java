package org.tallyring.cli.process;

import java.util.ArrayDeque;
import java.util.Deque;

/** What was started, closed in reverse: every part, also when one fails to close. */
public final class StartedParts implements AutoCloseable {

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  public void push(AutoCloseable part) {
    parts.push(part);
  }

  /** Closes all parts because of a failure, which stays what is reported. */
  public void closeAfter(Exception failure) {
    try {
      close();
    } catch (IllegalStateException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Closes all parts.
   *
   * @throws IllegalStateException if one did not close; caused by the first that did not, which has
   *     the others with it
   */
  @Override
  public void close() {
    Exception first = null;
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception e) {
        if (first == null) {
          first = e;
        } else {
          first.addSuppressed(e);
        }
      }
    }
    if (first != null) {
      throw new IllegalStateException("a component did not stop cleanly", first);
    }
  }
}
