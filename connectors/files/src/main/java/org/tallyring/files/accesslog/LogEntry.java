package org.tallyring.files.accesslog;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fields of one request in an access log. The instance is reused for each line. Not
 * thread-safe.
 */
public final class LogEntry {

  private final Map<LogField, String> values = new EnumMap<>(LogField.class);

  private List<String> declaredNames = List.of();
  private List<String> declaredValues = List.of();

  public LogEntry() {}

  public void clear() {
    values.clear();
    setDeclared(List.of(), List.of());
  }

  /** Sets the fields of a log that declares their names. */
  void setDeclared(List<String> names, List<String> fields) {
    declaredNames = names;
    declaredValues = fields;
  }

  /** The value of a declared field, by its name in lower case; null if it has none. */
  public @Nullable String declared(String name) {
    int position = declaredNames.indexOf(name);
    return position < 0 || declaredValues.get(position).equals("-")
        ? null
        : declaredValues.get(position);
  }

  /** The host without its port; null if the log has none. */
  public @Nullable String site() {
    String host = get(LogField.HOST);
    return host == null ? null : withoutPort(host);
  }

  /** Sets a field. Null, the empty string and the placeholder {@code -} clear it. */
  public void set(LogField field, @Nullable String value) {
    if (value == null || value.isEmpty() || value.equals("-")) {
      values.remove(field);
    } else {
      values.put(field, value);
    }
  }

  /**
   * Returns a field, or null if it is absent. The path defaults to the target without its query
   * string.
   */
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
   * The default key: the target, prefixed with the host if the log has one, so that equal paths on
   * different hosts stay distinct.
   */
  public @Nullable String page() {
    String target = get(LogField.TARGET);
    String site = site();
    return target == null || site == null || !target.startsWith("/") ? target : site + target;
  }

  static String withoutPort(String host) {
    int port = host.lastIndexOf(':');
    boolean address = host.endsWith("]") || (host.indexOf(':') != port && !host.startsWith("["));
    return port < 0 || address ? host : host.substring(0, port);
  }
}
