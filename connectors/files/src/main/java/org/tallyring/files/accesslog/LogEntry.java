package org.tallyring.files.accesslog;

import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One request in a log. It is filled again for each line. Not thread-safe. */
public final class LogEntry {

  private final Map<LogField, String> values = new EnumMap<>(LogField.class);

  /** An entry that says nothing. */
  public LogEntry() {}

  /** Forgets everything. */
  public void clear() {
    values.clear();
  }

  /** Takes what a field has; {@code -} is how servers write nothing. */
  public void set(LogField field, @Nullable String value) {
    if (value == null || value.isEmpty() || value.equals("-")) {
      values.remove(field);
    } else {
      values.put(field, value);
    }
  }

  /** What a field has; null if nothing. */
  public @Nullable String get(LogField field) {
    String value = values.get(field);
    if (value != null || field != LogField.PATH) {
      return value;
    }
    String target = values.get(LogField.TARGET);
    int query = target == null ? -1 : target.indexOf('?');
    return target == null || query < 0 ? target : target.substring(0, query);
  }

  /**
   * What is counted if nobody says otherwise: the target, and before it the site if the log names
   * one, since the home pages of two sites are two pages.
   */
  public @Nullable String page() {
    String target = get(LogField.TARGET);
    String host = get(LogField.HOST);
    return target == null || host == null || !target.startsWith("/")
        ? target
        : withoutPort(host) + target;
  }

  static String withoutPort(String host) {
    int port = host.lastIndexOf(':');
    boolean address = host.endsWith("]") || (host.indexOf(':') != port && !host.startsWith("["));
    return port < 0 || address ? host : host.substring(0, port);
  }
}
