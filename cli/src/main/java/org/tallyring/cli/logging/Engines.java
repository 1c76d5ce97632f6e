package org.tallyring.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import org.jspecify.annotations.Nullable;

/** Tells what the libraries say from what we say. */
final class Engines {

  /** Causes are seldom deeper, and may go round in a circle. */
  static final int MOST_CAUSES = 6;

  private Engines() {}

  static boolean said(ILoggingEvent event) {
    return !event.getLoggerName().startsWith("org.tallyring.");
  }

  /**
   * Returns the failure that a library gives as the reason of a message, if it tells of the world,
   * such as a peer that cannot be reached, and not of a defect: then a checked exception is among
   * its causes. Where in the library it was noticed helps nobody.
   */
  static @Nullable Throwable reason(ILoggingEvent event) {
    if (!said(event) || !(event.getThrowableProxy() instanceof ThrowableProxy given)) {
      return null;
    }
    @Nullable Throwable cause = given.getThrowable();
    for (int i = 0; cause != null && i < MOST_CAUSES; i++) {
      if (!(cause instanceof RuntimeException || cause instanceof Error)) {
        return given.getThrowable();
      }
      cause = cause.getCause();
    }
    return null;
  }
}
