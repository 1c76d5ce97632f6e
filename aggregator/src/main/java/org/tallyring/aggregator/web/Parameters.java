package org.tallyring.aggregator.web;

import com.google.common.collect.Sets;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.ServiceRequestContext;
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
 * The parameters of a request, from the query and nowhere else. A parameter that nobody expects, or
 * one that is there twice, is refused: a misspelt {@code widnow=day} answered with another window's
 * counts would be a wrong answer. Lists are the exception: {@code where=a>1&where=b>2} is {@code
 * where=a>1,b>2}.
 *
 * <p>All methods fail with INVALID_ARGUMENT, naming the parameter.
 */
final class Parameters {

  private static final Set<String> LISTS = Sets.union(QueryForm.REPEATABLE, Set.of("kinds"));

  /** What every question may have. */
  private static final String NUMBERS = "numbers";

  /** Terms of a score are joined by a plus, which elsewhere in a query means a space. */
  private static final String SCORE = "score";

  private static final List<String> WINDOWS = List.of("hour", "day", "month", "all");

  private final Map<String, List<String>> values = new TreeMap<>();
  private final Reply reply;

  /** Reads the query of a request that may have the parameters {@code expected}. */
  Parameters(ServiceRequestContext context, List<String> expected) {
    read(context, context.method() == HttpMethod.GET ? withNumbers(expected) : expected);
    reply = new Reply(context.request().headers(), choice(NUMBERS, "text"));
  }

  private static List<String> withNumbers(List<String> expected) {
    List<String> all = new ArrayList<>(expected);
    all.add(NUMBERS);
    return all;
  }

  /**
   * The first value of a parameter, read as here and not as the framework would: who may ask about
   * a namespace must be asked about the one that is answered about.
   */
  static @Nullable String first(ServiceRequestContext context, String name) {
    String target = context.request().path();
    int queryAt = target.indexOf('?');
    if (queryAt >= 0) {
      for (String pair : target.substring(queryAt + 1).split("&", -1)) {
        int equals = pair.indexOf('=');
        if (equals >= 0 && name.equals(PercentDecoder.text(pair.substring(0, equals), true))) {
          return PercentDecoder.text(pair.substring(equals + 1), true);
        }
      }
    }
    return null;
  }

  private void read(ServiceRequestContext context, List<String> expected) {
    String target = context.request().path();
    int queryAt = target.indexOf('?');
    if (queryAt < 0 || queryAt == target.length() - 1) {
      return;
    }
    for (String pair : target.substring(queryAt + 1).split("&", -1)) {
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
          equals < 0 ? null : PercentDecoder.text(pair.substring(equals + 1), !name.equals(SCORE));
      if (value == null || value.isEmpty()) {
        throw bad(name, "no value (expected: a value in percent-encoded UTF-8)");
      }
      if (values.containsKey(name) && !LISTS.contains(name)) {
        throw bad(name, "given more than once");
      }
      values.computeIfAbsent(name, added -> new ArrayList<>()).add(value);
    }
  }

  /** How to reply. */
  Reply reply() {
    return reply;
  }

  /** A text; null if not given. */
  @Nullable String text(String name) {
    List<String> given = values.get(name);
    return given == null ? null : String.join(",", given);
  }

  /** All values, by name. */
  Map<String, List<String>> all() {
    return values;
  }

  /** A text, or another if not given. */
  String text(String name, String otherwise) {
    return Objects.requireNonNullElse(text(name), otherwise);
  }

  /** {@code true} or {@code false}; false if not given. */
  boolean flag(String name) {
    String value = text(name, "false");
    return switch (value) {
      case "true" -> true;
      case "false" -> false;
      default -> throw bad(name, value + " (expected: true or false)");
    };
  }

  /** Whether the only value that a parameter can have is given. */
  boolean choice(String name, String only) {
    String value = text(name);
    if (value != null && !value.equals(only)) {
      throw bad(name, value + " (expected: " + only + ")");
    }
    return value != null;
  }

  /** The names of a list; empty if not given. */
  List<String> names(String name) {
    String value = text(name);
    return value == null ? List.of() : CriterionText.names(value);
  }

  /** A decimal number; null if not given. */
  @Nullable Integer number(String name, ErrorReason reason, String expected) {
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

  /** The window of a threshold rule. */
  static Window window(String name, String kind) {
    if (!WINDOWS.contains(kind)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          name,
          name + ": " + kind + " (expected: hour, day, month or all)");
    }
    return Window.valueOf("WINDOW_" + kind.toUpperCase(Locale.ROOT));
  }

  /** The error of a parameter. */
  static RuntimeException bad(String name, String what) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, name + ": " + what);
  }
}
