package org.tallyring.files.accesslog;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The standard fields of a request, named independently of the web server. */
public enum LogField {
  /** The request target, with its query string: {@code /desks?size=2}. */
  TARGET("uri url request"),
  /** The target without its query string. */
  PATH(""),
  METHOD("verb"),
  /** The virtual host. */
  HOST("site vhost domain"),
  /** The client's address. */
  ADDRESS("ip client"),
  USER(""),
  STATUS("code"),
  REFERRER("referer"),
  AGENT("useragent browser"),
  TIME("");

  /** Alternative names, separated by spaces. */
  private final String synonyms;

  LogField(String synonyms) {
    this.synonyms = synonyms;
  }

  /** Looks up a field by name or synonym. Returns null if there is none. */
  public static @Nullable LogField of(String name) {
    if (name.isBlank()) {
      return null;
    }
    String normalized = name.strip().toLowerCase(Locale.ROOT).replaceAll("[ _-]", "");
    for (LogField field : values()) {
      if (field.text().equals(normalized)
          || List.of(field.synonyms.split(" ", -1)).contains(normalized)) {
        return field;
      }
    }
    return null;
  }

  /** The name on the command line. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** All names, for messages. */
  public static String names() {
    return Arrays.stream(values()).map(LogField::text).collect(Collectors.joining(", "));
  }
}
