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
 * Lets a warning through once a minute, however often it is given: a library that cannot reach a
 * peer says so several times a second, for each connection. The next one that is let through says
 * how many were not.
 *
 * <p>Our own messages are alike if all of their text is. Those of libraries are alike if they
 * differ in numbers and values only. Thread-safe.
 */
public final class Repeats extends Filter<ILoggingEvent> {

  private static final long PAUSE_MILLIS = 60_000;

  /**
   * As many different messages are known at a time; more than all that we have seen in a bad hour.
   */
  private static final int MOST_KNOWN = 1000;

  /** A number, or an identifier in hexadecimal figures. */
  private static final Pattern VALUE = Pattern.compile("[0-9a-f]*[0-9][0-9a-f]*");

  private static final class Heard {
    private final long sinceMillis;
    private int dropped;

    Heard(long sinceMillis) {
      this.sinceMillis = sinceMillis;
    }
  }

  private final Map<String, Heard> known =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Heard> eldest) {
          return size() > MOST_KNOWN;
        }
      };

  @Override
  public FilterReply decide(ILoggingEvent event) {
    if (!event.getLevel().isGreaterOrEqual(Level.WARN)) {
      return FilterReply.NEUTRAL;
    }
    int dropped = droppedBefore(what(event), event.getTimeStamp());
    if (dropped < 0) {
      return FilterReply.DENY;
    }
    if (dropped > 0 && event instanceof LoggingEvent line) {
      line.addKeyValuePair(new KeyValuePair("repeats", dropped));
    }
    return FilterReply.NEUTRAL;
  }

  /**
   * Returns how many like it were dropped since the last one that was not, or -1 to drop it too.
   */
  private synchronized int droppedBefore(String what, long nowMillis) {
    Heard last = known.get(what);
    // A clock that was set back must not silence a message until it has caught up.
    if (last != null && Math.abs(nowMillis - last.sinceMillis) < PAUSE_MILLIS) {
      last.dropped++;
      return -1;
    }
    // Removed first, so that it is the newest of the map.
    known.remove(what);
    known.put(what, new Heard(nowMillis));
    return last == null ? 0 : last.dropped;
  }

  private static String what(ILoggingEvent event) {
    if (!Engines.said(event)) {
      return event.getLoggerName() + ' ' + event.getFormattedMessage();
    }
    IThrowableProxy failure = event.getThrowableProxy();
    return event.getLoggerName()
        + ' '
        + VALUE.matcher(String.valueOf(event.getMessage())).replaceAll("0")
        + (failure == null ? "" : failure.getClassName());
  }
}
