package org.tallyring.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.event.KeyValuePair;

/**
 * Rate-limits each distinct warning or error to once a minute, because a library that cannot reach
 * a peer logs it several times a second per connection. The next message that passes reports how
 * many were dropped.
 *
 * <p>Tallyring's messages are duplicates if their text is equal. Those of libraries are duplicates
 * if they differ only in numbers and arguments. Thread-safe.
 */
public final class Repeats extends Filter<ILoggingEvent> {

  private static final long INTERVAL_MILLIS = 60_000;

  /** The limit on tracked messages, which is more than we have seen in an hour of failures. */
  private static final int MAX_TRACKED = 1000;

  /** A number or a hexadecimal id. */
  private static final Pattern VALUE = Pattern.compile("[0-9a-f]*[0-9][0-9a-f]*");

  private static final class LastLogged {
    private final long sinceMillis;
    private int dropped;

    LastLogged(long sinceMillis) {
      this.sinceMillis = sinceMillis;
    }
  }

  private final Map<String, LastLogged> tracked =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, LastLogged> eldest) {
          return size() > MAX_TRACKED;
        }
      };

  @Override
  public FilterReply decide(ILoggingEvent event) {
    if (!event.getLevel().isGreaterOrEqual(Level.WARN)) {
      return FilterReply.NEUTRAL;
    }
    int dropped = droppedBefore(fingerprint(event), event.getTimeStamp());
    if (dropped < 0) {
      return FilterReply.DENY;
    }
    if (dropped > 0 && event instanceof LoggingEvent line) {
      line.addKeyValuePair(new KeyValuePair("repeats", dropped));
    }
    return FilterReply.NEUTRAL;
  }

  /** Returns the number of duplicates dropped since the last logged one, or -1 to drop this one. */
  private synchronized int droppedBefore(String fingerprint, long nowMillis) {
    LastLogged last = tracked.get(fingerprint);
    // The absolute value keeps a clock that was set back from suppressing a message for longer.
    if (last != null && Math.abs(nowMillis - last.sinceMillis) < INTERVAL_MILLIS) {
      last.dropped++;
      return -1;
    }
    // Removed first, so that it moves to the end of the eviction order.
    tracked.remove(fingerprint);
    tracked.put(fingerprint, new LastLogged(nowMillis));
    return last == null ? 0 : last.dropped;
  }

  private static String fingerprint(ILoggingEvent event) {
    if (!LibraryEvents.isFromLibrary(event)) {
      return event.getLoggerName() + ' ' + event.getFormattedMessage();
    }
    IThrowableProxy failure = event.getThrowableProxy();
    return event.getLoggerName()
        + ' '
        + VALUE.matcher(String.valueOf(event.getMessage())).replaceAll("0")
        + (failure == null ? "" : failure.getClassName());
  }
}
