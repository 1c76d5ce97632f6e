package org.tallyring.proto.namespace;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;

/** Parses and formats retention, such as {@code minute=26h,hour=40d,day=400d}. */
public final class RetentionText {

  private static final String RULE = "minute, hour or day, each once, with =SPAN: hour=400d";

  private RetentionText() {}

  /**
   * Parses {@code level=duration} pairs. Each level is optional.
   *
   * @throws IllegalArgumentException if a level is unknown or given twice, or a duration is
   *     malformed
   */
  public static Retention parse(List<String> parts) {
    Retention.Builder retention = Retention.newBuilder();
    Set<String> levels = new HashSet<>();
    for (String part : parts) {
      String[] levelAndSpan = part.split("=", 2);
      String level = levelAndSpan[0];
      if (levelAndSpan.length < 2 || !levels.add(level)) {
        throw invalid(part);
      }
      long millis = DurationText.parse(levelAndSpan[1]).toMillis();
      switch (level) {
        case "minute" -> retention.setMinuteMillis(millis);
        case "hour" -> retention.setHourMillis(millis);
        case "day" -> retention.setDayMillis(millis);
        default -> throw invalid(part);
      }
    }
    return retention.build();
  }

  private static IllegalArgumentException invalid(String part) {
    return new IllegalArgumentException(part + " (expected: " + RULE + ")");
  }

  /** Formats a namespace's effective retention, including defaults. */
  public static String format(NamespaceDefinition namespace) {
    return "minute="
        + NamespaceFields.duration(Namespaces.minuteRetentionMillis(namespace))
        + ",hour="
        + NamespaceFields.duration(Namespaces.hourRetentionMillis(namespace))
        + ",day="
        + NamespaceFields.duration(Namespaces.dayRetentionMillis(namespace));
  }
}
