package org.tallyring.files.accesslog;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What an access log says about a request, by names that are the same for every server. */
public enum LogField {
  /** What was asked for, with its query: {@code /desks?size=2}. */
  TARGET("uri url request"),
  /** The same without its query. */
  PATH(""),
  METHOD("verb"),
  /** The name of the site, where a server has several. */
  HOST("site vhost domain"),
  /** Where the request came from. */
  ADDRESS("ip client"),
  USER(""),
  STATUS("code"),
  REFERRER("referer"),
  AGENT("useragent browser"),
  TIME("");

  /** What else people call it, with blanks between. */
  private final String synonyms;

  LogField(String synonyms) {
    this.synonyms = synonyms;
  }

  /** The field that a person means; null if there is none. */
  public static @Nullable LogField of(String name) {
    if (name.isBlank()) {
      return null;
    }
    String plain = name.strip().toLowerCase(Locale.ROOT).replaceAll("[ _-]", "");
    for (LogField field : values()) {
      if (field.text().equals(plain) || List.of(field.synonyms.split(" ", -1)).contains(plain)) {
        return field;
      }
    }
    return null;
  }

  /** As the command line names it. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** All names, for messages. */
  public static String names() {
    return Arrays.stream(values()).map(LogField::text).collect(Collectors.joining(", "));
  }
}
