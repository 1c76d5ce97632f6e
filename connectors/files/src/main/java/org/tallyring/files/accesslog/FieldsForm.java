package org.tallyring.files.accesslog;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the W3C extended log format, which IIS and CloudFront write. A line such as {@code
 * #Fields: date time c-ip cs-method ...} declares the fields of the following lines.
 */
public final class FieldsForm implements LogForm {

  private static final String FIELDS = "#fields:";

  /**
   * Maps lower-case declared names to {@link LogField}. If a line has several for a field, the last
   * one wins.
   */
  private static final Map<String, LogField> NAMES =
      Map.ofEntries(
          Map.entry("cs-method", LogField.METHOD),
          Map.entry("cs-host", LogField.HOST),
          Map.entry("cs(host)", LogField.HOST),
          Map.entry("x-host-header", LogField.HOST),
          Map.entry("c-ip", LogField.ADDRESS),
          Map.entry("cs-username", LogField.USER),
          Map.entry("sc-status", LogField.STATUS),
          Map.entry("cs(referer)", LogField.REFERRER),
          Map.entry("cs(user-agent)", LogField.AGENT),
          Map.entry("cs-uri-stem", LogField.PATH),
          Map.entry("cs-uri", LogField.TARGET));

  private static final Pattern WORD = Pattern.compile("\"(?:[^\"]|\"\")*\"|[^ \t]+");

  private List<String> fields = List.of();

  public FieldsForm() {}

  @Override
  public String name() {
    return "access log with a #Fields line";
  }

  /** Whether a line is a {@code #Fields} directive. */
  public static boolean isFieldsLine(String line) {
    return line.regionMatches(true, 0, FIELDS, 0, FIELDS.length());
  }

  /** The names that the {@code #Fields} lines among these declare, in lower case. */
  public static List<String> declaredIn(List<String> lines) {
    return lines.stream()
        .filter(FieldsForm::isFieldsLine)
        .flatMap(line -> namesIn(line).stream())
        .distinct()
        .toList();
  }

  /** The standard field for a declared name; null if there is none. */
  public static @Nullable LogField meaning(String name) {
    return NAMES.get(name);
  }

  private static List<String> namesIn(String line) {
    return words(line.substring(FIELDS.length()).toLowerCase(Locale.ROOT));
  }

  @Override
  public @Nullable String read(String line, LogEntry entry) {
    if (line.startsWith("#")) {
      if (isFieldsLine(line)) {
        fields = namesIn(line);
      }
      return NO_REQUEST;
    }
    List<String> values = words(line);
    if (values.size() != fields.size()) {
      return "fields: "
          + values.size()
          + " (expected: "
          + fields.size()
          + ", as declared in #Fields)";
    }
    entry.setDeclared(fields, values);
    String date = "";
    String time = "";
    String query = "-";
    for (int i = 0; i < values.size(); i++) {
      String name = fields.get(i);
      String value = values.get(i);
      switch (name) {
        case "date" -> date = value;
        case "time" -> time = value;
        case "cs-uri-query" -> query = value;
        default -> {
          LogField field = NAMES.get(name);
          if (field != null && !value.equals("-")) {
            entry.set(field, value);
          }
        }
      }
    }
    entry.set(LogField.TIME, (date + " " + time).strip());
    String path = entry.get(LogField.PATH);
    if (entry.get(LogField.TARGET) == null && path != null) {
      entry.set(LogField.TARGET, query.equals("-") ? path : path + "?" + query);
    }
    return entry.get(LogField.TARGET) == null ? NO_REQUEST : null;
  }

  private static List<String> words(String line) {
    List<String> words = new ArrayList<>();
    Matcher matcher = WORD.matcher(line);
    while (matcher.find()) {
      String word = matcher.group();
      boolean quoted = word.length() > 1 && word.startsWith("\"");
      words.add(quoted ? word.substring(1, word.length() - 1).replace("\"\"", "\"") : word);
    }
    return words;
  }
}
