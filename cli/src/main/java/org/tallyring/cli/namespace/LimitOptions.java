package org.tallyring.cli.namespace;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.NamespaceLimits;
import picocli.CommandLine.Option;

/** The options that set a namespace's limits. */
final class LimitOptions {

  private static final String NONE = "none";
  private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB");

  @Option(
      names = "--max-rate",
      paramLabel = "N",
      description = "The rate limit in increments per second, or none. Initially none.")
  private @Nullable String maxRate;

  @Option(
      names = "--max-keys",
      paramLabel = "N",
      description =
          "The maximum number of keys, or none. At the limit, existing keys still count."
              + " Initially none.")
  private @Nullable String maxKeys;

  @Option(
      names = "--max-metrics",
      paramLabel = "N",
      description =
          "The maximum number of metrics, or none. A namespace never has more than 64."
              + " Initially none.")
  private @Nullable String maxMetrics;

  @Option(
      names = "--max-watchers",
      paramLabel = "N",
      description =
          "The maximum number of subscribers to rankings and events, or none. Initially none.")
  private @Nullable String maxWatchers;

  @Option(
      names = "--max-bytes-in-flight",
      paramLabel = "N",
      description =
          "The maximum size of unacknowledged increments in bytes, or none. Initially none.")
  private @Nullable String maxBytesInFlight;

  @Option(
      names = "--max-memory",
      paramLabel = "SIZE",
      description =
          "The maximum heap on all shards together, such as 200MiB, or none. Initially none.")
  private @Nullable String maxMemory;

  /** Returns the limits that are set to a number. */
  NamespaceLimits limits() {
    NamespaceLimits.Builder limits = NamespaceLimits.newBuilder();
    given()
        .forEach(
            (limit, value) -> {
              if (!value.equals(NONE)) {
                limit.set(limits, number(limit, value));
              }
            });
    return limits.build();
  }

  /** Returns the names of the limits that are set to {@code none}. */
  List<String> removed() {
    List<String> removed = new ArrayList<>();
    given()
        .forEach(
            (limit, value) -> {
              if (value.equals(NONE)) {
                removed.add(limit.text());
              }
            });
    return removed;
  }

  private static long number(NamespaceLimit limit, String value) {
    boolean isSize = limit == NamespaceLimit.MAX_MEMORY;
    try {
      long number = isSize ? bytes(value) : Long.parseLong(value);
      if (number > 0) {
        return number;
      }
    } catch (NumberFormatException | ArithmeticException malformed) {
      // Reported below, like any other invalid value.
    }
    throw CliException.usage(
        DefinitionOptions.optionName(limit.text()),
        value,
        isSize
            ? "a positive integer of bytes, KiB, MiB, GiB or TiB, or none"
            : "a positive integer, or none");
  }

  private static long bytes(String size) {
    int unitStart = Math.max(0, size.length() - "KiB".length());
    int power = SIZE_UNITS.indexOf(size.substring(unitStart)) + 1;
    String digits = power == 0 ? size : size.substring(0, unitStart).strip();
    return Math.multiplyExact(Long.parseLong(digits), 1L << (10 * power));
  }

  private Map<NamespaceLimit, String> given() {
    Map<NamespaceLimit, String> given = new EnumMap<>(NamespaceLimit.class);
    put(given, NamespaceLimit.MAX_RATE, maxRate);
    put(given, NamespaceLimit.MAX_KEYS, maxKeys);
    put(given, NamespaceLimit.MAX_METRICS, maxMetrics);
    put(given, NamespaceLimit.MAX_WATCHERS, maxWatchers);
    put(given, NamespaceLimit.MAX_BYTES_IN_FLIGHT, maxBytesInFlight);
    put(given, NamespaceLimit.MAX_MEMORY, maxMemory);
    return given;
  }

  private static void put(
      Map<NamespaceLimit, String> given, NamespaceLimit limit, @Nullable String value) {
    if (value != null) {
      given.put(limit, value);
    }
  }
}
