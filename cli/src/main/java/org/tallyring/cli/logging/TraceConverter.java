package org.tallyring.cli.logging;

import ch.qos.logback.classic.pattern.ExtendedThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

/** Writes the trace of a failure, unless {@link ReasonConverter} has said all there is to say. */
public final class TraceConverter extends ExtendedThrowableProxyConverter {

  @Override
  public String convert(ILoggingEvent event) {
    return Engines.reason(event) == null ? super.convert(event) : "";
  }
}
