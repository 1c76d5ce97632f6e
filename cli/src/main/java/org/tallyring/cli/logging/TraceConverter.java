package org.tallyring.cli.logging;

import ch.qos.logback.classic.pattern.ExtendedThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

/** Prints an exception's stack trace, unless {@link ReasonConverter} has summarized it. */
public final class TraceConverter extends ExtendedThrowableProxyConverter {

  @Override
  public String convert(ILoggingEvent event) {
    return LibraryEvents.environmentalFailure(event) == null ? super.convert(event) : "";
  }
}
