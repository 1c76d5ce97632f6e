package org.tallyring.shardserver.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/** Diverts the current thread's log to a trace, in which an error is a violation. */
final class LogCapture extends TurboFilter implements AutoCloseable {
  private final LoggerContext loggers = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final Thread thread = Thread.currentThread();
  private final Trace trace;

  LogCapture(Trace trace) {
    this.trace = trace;
    loggers.addTurboFilter(this);
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable cause) {
    if (!thread.equals(Thread.currentThread())) {
      return FilterReply.NEUTRAL;
    }
    if (format != null && level.equals(Level.ERROR)) {
      var line = MessageFormatter.arrayFormat(format, arguments);
      trace.violation(
          "logged an error: " + line.getMessage(), cause == null ? line.getThrowable() : cause);
    } else if (format != null && Trace.PRINTED) {
      trace.print("  " + MessageFormatter.basicArrayFormat(format, arguments));
    }
    return FilterReply.DENY;
  }

  @Override
  public void close() {
    loggers.getTurboFilterList().remove(this);
  }
}
