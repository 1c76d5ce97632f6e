package org.tallyring.cli.logging;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Appends a library's environmental failure and its causes to the log line itself. */
public final class ReasonConverter extends ClassicConverter {

  @Override
  public String convert(ILoggingEvent event) {
    StringBuilder text = new StringBuilder();
    @Nullable Throwable failure = LibraryEvents.environmentalFailure(event);
    while (failure instanceof CompletionException && failure.getCause() != null) {
      failure = failure.getCause();
    }
    for (int i = 0; failure != null && i < LibraryEvents.MAX_CAUSES; i++) {
      text.append(i == 0 ? " (" : "; ").append(failure.getClass().getSimpleName());
      if (failure.getMessage() != null) {
        text.append(": ").append(failure.getMessage());
      }
      failure = failure.getCause();
    }
    return text.isEmpty() ? "" : text.append(')').toString();
  }
}
