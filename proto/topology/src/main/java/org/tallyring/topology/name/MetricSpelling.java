package org.tallyring.topology.name;

import java.text.Normalizer;
import java.util.Locale;

/**
 * Derives metric names from the event names of other systems.
 *
 * <p>The name is lower case, with {@code _} for spaces and punctuation, so {@code Product Clicked}
 * becomes {@code product_clicked}. A non-ASCII character becomes its code point, delimited by
 * {@code _}, because a plain {@code _} would merge 👍 and 👎 into one metric.
 */
public final class MetricSpelling {

  private MetricSpelling() {}

  /** Returns the metric name for a string. It may still be invalid, such as too long or empty. */
  public static String of(String text) {
    String normalized = Normalizer.normalize(text.toLowerCase(Locale.ROOT), Normalizer.Form.NFC);
    StringBuilder name = new StringBuilder(normalized.length());
    boolean afterCodePoint = false;
    for (int c : normalized.codePoints().toArray()) {
      boolean isEscaped = c > 0x7F;
      if ((isEscaped && !name.isEmpty()) || afterCodePoint) {
        name.append('_');
      }
      if (isEscaped) {
        name.append('u').append(Integer.toHexString(c));
      } else {
        name.append(isAllowed(c) ? (char) c : '_');
      }
      afterCodePoint = isEscaped;
    }
    return name.toString();
  }

  private static boolean isAllowed(int c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  }
}
