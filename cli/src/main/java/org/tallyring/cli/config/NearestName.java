package org.tallyring.cli.config;

import java.util.Collection;
import java.util.Comparator;
import org.apache.commons.text.similarity.LevenshteinDistance;

/** Suggests the known name with the smallest edit distance to an unknown one. */
final class NearestName {

  /** Swapping two letters has a Levenshtein distance of 2. */
  private static final int MAX_TYPO_DISTANCE = 2;

  private NearestName() {}

  /** Whether the name is within a typo of a known name. */
  static boolean isMisspelt(String name, Collection<String> names) {
    return distance(name, nearest(name, names)) <= MAX_TYPO_DISTANCE;
  }

  /** Returns the "expected" part of an error: the nearest name if it is close, else all names. */
  static String expectation(String name, Collection<String> names) {
    String nearest = nearest(name, names);
    return distance(name, nearest) <= nearest.length() / 2
        ? "a known name, such as " + nearest
        : "one of " + String.join(", ", names.stream().sorted().toList());
  }

  private static String nearest(String name, Collection<String> names) {
    return names.stream()
        .min(
            Comparator.<String>comparingInt(known -> distance(name, known))
                .thenComparing(Comparator.naturalOrder()))
        .orElseThrow();
  }

  private static int distance(String name, String known) {
    return LevenshteinDistance.getDefaultInstance().apply(name, known);
  }
}
