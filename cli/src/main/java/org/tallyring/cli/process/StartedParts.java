package org.tallyring.cli.process;

import java.util.ArrayDeque;
import java.util.Deque;

/** Closes started components in reverse order, and continues if one fails to close. */
public final class StartedParts implements AutoCloseable {

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  public void push(AutoCloseable part) {
    parts.push(part);
  }

  /** Closes all parts after a failure, to which any errors from closing are added as suppressed. */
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
   * @throws IllegalStateException if any failed to close; its cause is the first failure, which has
   *     the others as suppressed exceptions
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
