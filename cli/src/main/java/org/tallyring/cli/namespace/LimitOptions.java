package org.tallyring.cli.namespace;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.NamespaceLimits;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;

/** The options that set a namespace's limits. */
final class LimitOptions {

  private static final String NONE = "none";
  private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB");

  private final Map<NamespaceLimit, OptionSpec> options = new EnumMap<>(NamespaceLimit.class);

  /** Picocli calls this when it adds the mixin to a command. */
  @Spec
  void addTo(CommandSpec mixin) {
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      OptionSpec option =
          OptionSpec.builder(DefinitionOptions.optionName(limit.text()))
              .type(String.class)
              .paramLabel(limit == NamespaceLimit.MAX_MEMORY ? "SIZE" : "N")
              .description(help(limit) + " Initially none.")
              .build();
      options.put(limit, option);
      mixin.addOption(option);
    }
  }

  private static String help(NamespaceLimit limit) {
    return switch (limit) {
      case MAX_RATE -> "The rate limit in increments per second, or none.";
      case MAX_KEYS ->
          "The maximum number of keys, or none. At the limit, existing keys still count.";
      case MAX_METRICS ->
          "The maximum number of metrics, or none. A namespace never has more than 64.";
      case MAX_WATCHERS -> "The maximum number of subscribers to rankings and events, or none.";
      case MAX_BYTES_IN_FLIGHT ->
          "The maximum size of unacknowledged increments in bytes, or none.";
      case MAX_MEMORY -> "The maximum heap on all shards together, such as 200MiB, or none.";
    };
  }

  /** Returns the limits that are set to a number. */
  NamespaceLimits limits() {
    NamespaceLimits.Builder limits = NamespaceLimits.newBuilder();
    options.forEach((limit, option) -> {
      String value = option.getValue();
      if (value != null && !value.equals(NONE)) {
        limit.set(limits, number(limit, value));
      }
    });
    return limits.build();
  }

  /** Returns the names of the limits that are set to {@code none}. */
  List<String> removed() {
    return options.entrySet().stream()
        .filter(option -> NONE.equals(option.getValue().getValue()))
        .map(option -> option.getKey().text())
        .toList();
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
}
