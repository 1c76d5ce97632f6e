package org.tallyring.cli.config;

import java.util.Collection;
import java.util.Comparator;
import org.apache.commons.text.similarity.LevenshteinDistance;

/** Guesses which name somebody meant. */
final class NearestName {

  /** Two letters the wrong way round are two changes. */
  private static final int CHANGES_OF_A_SLIP = 2;

  private NearestName() {}

  /** Whether the name differs from one of those that there are as a slip of the hand does. */
  static boolean isMisspelt(String name, Collection<String> names) {
    return changes(name, nearest(name, names)) <= CHANGES_OF_A_SLIP;
  }

  /** What to give in place of a name that there is not, for messages. */
  static String expectation(String name, Collection<String> names) {
    String nearest = nearest(name, names);
    return changes(name, nearest) <= nearest.length() / 2
        ? "a known name, such as " + nearest
        : "one of " + String.join(", ", names.stream().sorted().toList());
  }

  private static String nearest(String name, Collection<String> names) {
    return names.stream()
        .min(
            Comparator.<String>comparingInt(known -> changes(name, known))
                .thenComparing(Comparator.naturalOrder()))
        .orElseThrow();
  }

  private static int changes(String name, String known) {
    return LevenshteinDistance.getDefaultInstance().apply(name, known);
  }
}
