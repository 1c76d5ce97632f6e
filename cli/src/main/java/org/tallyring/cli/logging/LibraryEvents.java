package org.tallyring.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import org.jspecify.annotations.Nullable;

/** Classifies the log events of third-party libraries. */
final class LibraryEvents {

  /** Bounds the walk along a chain of causes, which is rarely deeper and may be cyclic. */
  static final int MAX_CAUSES = 6;

  private LibraryEvents() {}

  static boolean isFromLibrary(ILoggingEvent event) {
    return !event.getLoggerName().startsWith("org.tallyring.");
  }

  /**
   * Returns the exception of a library's event if it indicates an environmental failure, such as an
   * unreachable peer, and not a bug; otherwise null. The test is a checked exception in the chain
   * of causes. The stack trace of such a failure is of no use to an operator.
   */
  static @Nullable Throwable environmentalFailure(ILoggingEvent event) {
    if (!isFromLibrary(event) || !(event.getThrowableProxy() instanceof ThrowableProxy proxy)) {
      return null;
    }
    @Nullable Throwable cause = proxy.getThrowable();
    for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
      if (!(cause instanceof RuntimeException || cause instanceof Error)) {
        return proxy.getThrowable();
      }
      cause = cause.getCause();
    }
    return null;
  }
}
