package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.HostPort;
import org.tallyring.proto.time.DurationText;
import org.tallyring.topology.name.NameRules;

/**
 * A configuration key with its default and parser.
 *
 * @param key the name, {@code prefix.key}
 * @param defaultText the default, as it would be written in a file
 * @param parser converts the key and a text to the value; throws {@link CliException} if the text
 *     is invalid
 */
record Setting<T>(String key, String defaultText, BiFunction<String, String, T> parser) {

  /** Any string; may be empty. */
  static Setting<String> text(String key, String defaultText) {
    return new Setting<>(key, defaultText, (name, value) -> value);
  }

  /** A host name or an address. */
  static Setting<String> host(String key, String defaultText) {
    return new Setting<>(
        key,
        defaultText,
        (name, value) -> {
          if (value.isEmpty() || value.contains(" ")) {
            throw CliException.usage(name, value, "a host name or an address");
          }
          return value;
        });
  }

  /** A listen address that differs from the advertised host; empty by default. */
  static Setting<Optional<String>> listen(String key) {
    return new Setting<>(
        key,
        "",
        (name, value) ->
            value.isEmpty() ? Optional.empty() : Optional.of(host(name, "").read(value)));
  }

  /** A name that satisfies {@link NameRules}. */
  static Setting<String> name(String key, String defaultText) {
    return new Setting<>(
        key,
        defaultText,
        (name, value) -> {
          String violation = NameRules.violation(name, value);
          if (violation != null) {
            throw CliException.usage(violation);
          }
          return value;
        });
  }

  static Setting<Integer> port(String key, int defaultPort) {
    return integer(key, defaultPort, 1, 65_535);
  }

  /** An integer within inclusive bounds. */
  static Setting<Integer> integer(String key, int defaultValue, int min, int max) {
    return new Setting<>(
        key,
        Integer.toString(defaultValue),
        (name, value) -> (int) number(name, value, min, max, min + "-" + max));
  }

  static Setting<Boolean> flag(String key, boolean defaultValue) {
    return new Setting<>(
        key,
        Boolean.toString(defaultValue),
        (name, value) -> {
          if (!value.equals("true") && !value.equals("false")) {
            throw CliException.usage(name, value, "true or false");
          }
          return Boolean.valueOf(value);
        });
  }

  /** An enum constant, matched by its {@code toString}. */
  static <E extends Enum<E>> Setting<E> choice(String key, E defaultValue) {
    Map<String, E> choices = new LinkedHashMap<>();
    for (E choice : defaultValue.getDeclaringClass().getEnumConstants()) {
      choices.put(choice.toString(), choice);
    }
    return new Setting<>(
        key,
        defaultValue.toString(),
        (name, value) -> {
          E chosen = choices.get(value);
          if (chosen == null) {
            throw CliException.usage(name, value, "one of " + String.join(", ", choices.keySet()));
          }
          return chosen;
        });
  }

  /** A power of two from 1 to {@code max}, inclusive. */
  static Setting<Integer> powerOfTwo(String key, int defaultValue, int max) {
    String rule = "a power of two, 1-" + max;
    return new Setting<>(
        key,
        Integer.toString(defaultValue),
        (name, value) -> {
          int number = (int) number(name, value, 1, max, rule);
          if (Integer.bitCount(number) != 1) {
            throw CliException.usage(name, value, rule);
          }
          return number;
        });
  }

  /** A number of bytes of at least {@code min}. */
  static Setting<Long> bytes(String key, long defaultValue, long min) {
    return new Setting<>(
        key,
        Long.toString(defaultValue),
        (name, value) -> number(name, value, min, Long.MAX_VALUE, "bytes, at least " + min));
  }

  /** A duration of at least {@code min}. */
  static Setting<Duration> duration(String key, Duration defaultValue, Duration min) {
    return new Setting<>(
        key,
        DurationText.format(defaultValue),
        (name, value) -> {
          Duration duration = DurationOption.parse(name, value);
          if (duration.compareTo(min) < 0) {
            throw CliException.usage(name, value, "at least " + DurationText.format(min));
          }
          return duration;
        });
  }

  /** A directory, which need not exist yet. */
  static Setting<Path> directory(String key, String defaultText) {
    return new Setting<>(
        key,
        defaultText,
        (name, value) -> {
          if (value.isEmpty()) {
            throw CliException.usage(name, value, "a directory");
          }
          return PathText.parse(name, value);
        });
  }

  /** An optional file or directory; empty by default. */
  static Setting<Optional<Path>> file(String key) {
    return new Setting<>(
        key,
        "",
        (name, value) ->
            value.isEmpty() ? Optional.empty() : Optional.of(PathText.parse(name, value)));
  }

  /** One or more addresses, separated by commas. */
  static Setting<List<HostPort>> addresses(String key, String defaultText) {
    return new Setting<>(key, defaultText, Setting::parseAddresses);
  }

  static List<HostPort> parseAddresses(String name, String value) {
    return Arrays.stream(value.split(",", -1))
        .map(address -> HostPort.parse(name, address.strip()))
        .toList();
  }

  /** Any number of CORS origins, separated by commas. */
  static Setting<Set<String>> sites(String key) {
    return new Setting<>(key, "", OriginText::parse);
  }

  T read(String text) {
    return parser.apply(key, text);
  }

  private static long number(String name, String value, long min, long max, String rule) {
    try {
      long number = Long.parseLong(value);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      throw CliException.usage(name, value, rule);
    }
    throw CliException.usage(name, value, rule);
  }
}
