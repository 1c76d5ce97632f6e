package org.tallyring.files;

import com.google.common.base.CharMatcher;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Finds label values that differ only in case or a trailing dot, and so split a count. Not
 * thread-safe.
 */
final class LabelSpellings {

  /** Bounds the memory if a label has too many values. */
  private static final int MAX_VALUES = 10_000;

  private static final int MAX_SHOWN = 5;

  private final Map<String, Set<String>> values = new TreeMap<>();

  void add(Map<String, String> labels) {
    labels.forEach((label, value) -> {
      Set<String> seen = values.computeIfAbsent(label, absent -> new HashSet<>());
      if (seen.size() < MAX_VALUES) {
        seen.add(value);
      }
    });
  }

  void report(Consumer<String> notes) {
    values.forEach((label, seen) -> {
      List<String> variants =
          seen.stream()
              .sorted()
              .collect(
                  Collectors.groupingBy(
                      value -> CharMatcher.is('.').trimTrailingFrom(value).toLowerCase(Locale.ROOT),
                      TreeMap::new,
                      Collectors.toList()))
              .values()
              .stream()
              .filter(group -> group.size() > 1)
              .map(group -> String.join(" / ", group))
              .toList();
      if (!variants.isEmpty()) {
        notes.accept(
            "label "
                + label
                + " has values that differ only in case or a trailing dot, and count separately: "
                + String.join(", ", variants.subList(0, Math.min(MAX_SHOWN, variants.size())))
                + (variants.size() > MAX_SHOWN
                    ? " and " + (variants.size() - MAX_SHOWN) + " more"
                    : ""));
      }
    });
  }
}
