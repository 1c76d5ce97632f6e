package org.tallyring.files;

import java.text.Normalizer;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Finds the metric that a text in a column of metrics stands for. Not thread-safe.
 *
 * <p>A name is lower case, with {@code _} for spaces and punctuation, so {@code COMMENT CREATED} is
 * {@code comment_created}. Other characters are written by their code points, set off by {@code _}:
 * {@code _} alone would make one metric of 👍 and 👎. So a text has the same name in every run (but
 * for metrics that the namespace has by the shorter name already), and texts that differ in more
 * than letter case and punctuation have different ones. Those that still come out alike within a
 * run are not added up: the first one has the name, the others are refused.
 */
final class MetricNames {

  /** A file has few metrics; if the column is the wrong one, memory stays bounded all the same. */
  private static final int REMEMBERED = 10_000;

  /**
   * What a text stands for.
   *
   * @param metric its name
   * @param violation why nothing can be recorded under it; null if something can
   */
  record Found(String metric, @Nullable String violation) {}

  private final Metrics metrics;
  private final Consumer<String> notes;
  private final Map<String, Found> known = new HashMap<>();

  /** For each metric that was found the first text that stood for it. */
  private final Map<String, String> texts = new HashMap<>();

  /**
   * Has found nothing yet.
   *
   * @param notes told what a person should know about a name
   */
  MetricNames(Metrics metrics, Consumer<String> notes) {
    this.metrics = metrics;
    this.notes = notes;
  }

  Found find(String text) {
    Found found = known.get(text);
    if (found == null) {
      found = nameFor(text);
      if (known.size() < REMEMBERED) {
        known.put(text, found);
      }
    }
    return found;
  }

  private Found nameFor(String text) {
    String plain = withoutCase(text);
    String own = MetricSpelling.of(text);
    String shorter = shorter(text.toLowerCase(Locale.ROOT));
    // Where a namespace has the metric by the shorter name, whoever reads it expects it to go on.
    boolean goesOn = !own.equals(shorter) && !metrics.existed(own) && metrics.existed(shorter);
    String name = goesOn ? shorter : own;
    String first = texts.get(name);
    if (first != null) {
      return new Found(name, withoutCase(first).equals(plain) ? null : alike(text, first, name));
    }
    String violation = metrics.require(name);
    if (violation != null) {
      return new Found(name, name.equals(text) ? violation : violation + ", derived from " + text);
    }
    texts.put(name, text);
    if (goesOn) {
      notes.accept(
          text
              + " counts as the existing metric "
              + name
              + "; run `tally metric create "
              + own
              + "` to give it a separate metric");
    }
    return new Found(name, null);
  }

  private static String alike(String text, String first, String name) {
    return "metric: "
        + text
        + " collides with "
        + first
        + ", which is counted as "
        + name
        + "; rename one of them";
  }

  /** Letter case makes no difference, nor does whether an accent is a character of its own. */
  private static String withoutCase(String text) {
    return Normalizer.normalize(text.toLowerCase(Locale.ROOT), Normalizer.Form.NFC);
  }

  /**
   * The name that earlier releases made: with {@code _} for each character that it may not have.
   */
  private static String shorter(String text) {
    StringBuilder name = new StringBuilder(text.length());
    text.codePoints().forEach(c -> name.append(isAllowed(c) ? (char) c : '_'));
    return name.toString();
  }

  private static boolean isAllowed(int c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  }
}
