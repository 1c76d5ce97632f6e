package org.tallyring.aggregator.web.http;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.text.QueryForm;

/**
 * The query parameters of a request. Unknown and duplicate parameters are rejected, because
 * ignoring a misspelled {@code widnow=day} would return the counts of another window. Only lists
 * may be repeated: {@code where=a>1&where=b>2} equals {@code where=a>1,b>2}.
 *
 * <p>All methods fail with INVALID_ARGUMENT, naming the parameter.
 */
public final class Parameters {

  private static final Set<String> LISTS =
      Sets.union(
          QueryForm.REPEATABLE, Set.of("kinds", "amount", "label", "time", "null", "default"));

  /** Accepted by every GET request. */
  private static final String NUMBERS = "numbers";

  /** In these parameters, a plus sign joins terms and is not decoded as a space. */
  private static final Set<String> FORMULAS = Set.of("score", "amount");

  private static final List<String> WINDOWS = List.of("hour", "day", "month", "all");

  private final Map<String, List<String>> values = new TreeMap<>();
  private final Reply reply;

  /** Parses the query string, allowing only the {@code expected} parameters. */
  public Parameters(RestRequest request, List<String> expected) {
    read(request.target().query(), request.isRead() ? withNumbers(expected) : expected);
    reply = new Reply(choice(NUMBERS, "text"));
  }

  private static List<String> withNumbers(List<String> expected) {
    List<String> all = new ArrayList<>(expected);
    all.add(NUMBERS);
    return all;
  }

  /**
   * Returns the first value of a parameter, or null. Authorization uses it, and so checks the same
   * namespace that the request then reads.
   */
  static @Nullable String first(String query, String name) {
    for (String pair : pairs(query)) {
      int equals = pair.indexOf('=');
      if (equals >= 0 && name.equals(PercentDecoder.text(pair.substring(0, equals), true))) {
        return PercentDecoder.text(pair.substring(equals + 1), true);
      }
    }
    return null;
  }

  /** Skips the empty pairs of a URL that was built by concatenation. */
  static List<String> pairs(String query) {
    return Splitter.on('&').omitEmptyStrings().splitToList(query);
  }

  private void read(String query, List<String> expected) {
    for (String pair : pairs(query)) {
      int equals = pair.indexOf('=');
      String encodedName = equals < 0 ? pair : pair.substring(0, equals);
      String name = PercentDecoder.text(encodedName, true);
      if (name == null || !expected.contains(name)) {
        throw bad(
            name == null ? encodedName : name,
            "unknown parameter (expected: "
                + (expected.isEmpty() ? "none" : String.join(", ", expected))
                + ")");
      }
      String value =
          equals < 0
              ? null
              : PercentDecoder.text(pair.substring(equals + 1), !FORMULAS.contains(name));
      if (value == null || value.isEmpty()) {
        throw bad(name, "no value (expected: a value in percent-encoded UTF-8)");
      }
      if (values.containsKey(name) && !LISTS.contains(name)) {
        throw bad(name, "given more than once");
      }
      values.computeIfAbsent(name, added -> new ArrayList<>()).add(value);
    }
  }

  public Reply reply() {
    return reply;
  }

  /** Returns the value, or null if absent. Repeated values are joined by commas. */
  public @Nullable String text(String name) {
    List<String> given = values.get(name);
    return given == null ? null : String.join(",", given);
  }

  public Map<String, List<String>> all() {
    return values;
  }

  public String text(String name, String defaultValue) {
    return Objects.requireNonNullElse(text(name), defaultValue);
  }

  /** Parses {@code true} or {@code false}; false if absent. */
  public boolean flag(String name) {
    String value = text(name, "false");
    return switch (value) {
      case "true" -> true;
      case "false" -> false;
      default -> throw bad(name, value + " (expected: true or false)");
    };
  }

  /** Returns whether a parameter is present, and rejects any value but {@code only}. */
  boolean choice(String name, String only) {
    String value = text(name);
    if (value != null && !value.equals(only)) {
      throw bad(name, value + " (expected: " + only + ")");
    }
    return value != null;
  }

  /** Parses a list of names; empty if absent. */
  public List<String> names(String name) {
    String value = text(name);
    return value == null ? List.of() : CriterionText.names(value);
  }

  /** Parses an integer; null if absent. */
  public @Nullable Integer number(String name, ErrorReason reason, String expected) {
    String value = text(name);
    if (value == null) {
      return null;
    }
    try {
      return Integer.valueOf(value);
    } catch (NumberFormatException notANumber) {
      throw Errors.invalid(reason, name, name + ": " + value + " (expected: " + expected + ")");
    }
  }

  /** Parses the window of a threshold rule. */
  public static Window window(String name, String kind) {
    if (!WINDOWS.contains(kind)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          name,
          name + ": " + kind + " (expected: hour, day, month or all)");
    }
    return Window.valueOf("WINDOW_" + kind.toUpperCase(Locale.ROOT));
  }

  public static RuntimeException bad(String name, String problem) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, name + ": " + problem);
  }
}
