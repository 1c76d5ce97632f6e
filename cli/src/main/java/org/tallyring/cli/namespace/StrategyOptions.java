package org.tallyring.cli.namespace;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationText;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.SlidingWindow;
import picocli.CommandLine.Option;

/** The options that select a metric's counting strategy. The cluster validates parameter bounds. */
final class StrategyOptions {

  private static final String STRATEGIES =
      "fixed_window, sliding_window, morris, heavy_hitters or distinct";

  @Option(
      names = "--strategy",
      paramLabel = "NAME",
      description = {
        "The counting strategy. A new metric has fixed_window by default.",
        "fixed_window: exact, in buckets of minutes or --bucket, hours, days, months"
            + " and all time.",
        "sliding_window: exact to the millisecond over --horizon, and exact totals.",
        "morris: approximate, two bytes per counter.",
        "heavy_hitters: the keys with the highest counts, in bounded memory.",
        "distinct: the approximate number of distinct users."
      })
  private @Nullable String strategy;

  @Option(
      names = "--bucket",
      paramLabel = "SPAN",
      description =
          "For fixed_window: the base resolution, 1s to 1h. It must divide a minute or"
              + " an hour. Default: 1m.")
  private @Nullable String bucket;

  @Option(
      names = "--horizon",
      paramLabel = "SPAN",
      description = "For sliding_window: the time that hits are retained, up to 1h. Required.")
  private @Nullable String horizon;

  @Option(
      names = "--base",
      paramLabel = "N",
      description =
          "For morris: the base, 1.0003 to 16. The standard error is sqrt((N-1)/2)."
              + " Default: 1.0004.")
  private @Nullable Double base;

  @Option(
      names = "--map-size",
      paramLabel = "N",
      description =
          "For heavy_hitters: the map size, a power of two, 8 to 65536. The map holds up"
              + " to 3N/4 keys. Default: 4096.")
  private @Nullable Integer mapSize;

  @Option(
      names = "--log2-registers",
      paramLabel = "N",
      description =
          "For distinct: the precision, 4 to 16. The standard error is 1.04/sqrt(2^N)."
              + " Default: 12.")
  private @Nullable Integer log2Registers;

  /**
   * Builds the definition of a metric.
   *
   * @throws CliException if the options conflict
   */
  MetricDefinition definition(String name) {
    MetricDefinition.Builder metric =
        MetricDefinition.newBuilder().setName(NameChecks.checked("name", name));
    rejectUnless("fixed_window", "--bucket", bucket);
    rejectUnless("sliding_window", "--horizon", horizon);
    rejectUnless("morris", "--base", base);
    rejectUnless("heavy_hitters", "--map-size", mapSize);
    rejectUnless("distinct", "--log2-registers", log2Registers);
    if (strategy == null) {
      return metric.build();
    }
    return switch (strategy) {
      case "fixed_window" -> metric.setFixedWindow(fixedWindow()).build();
      case "sliding_window" -> metric.setSlidingWindow(slidingWindow()).build();
      case "morris" -> metric.setMorris(morris()).build();
      case "heavy_hitters" -> metric.setHeavyHitters(heavyHitters()).build();
      case "distinct" -> metric.setDistinct(distinct()).build();
      default -> throw CliException.usage("--strategy", strategy, STRATEGIES);
    };
  }

  /** As {@link #definition}, but requires --strategy. */
  MetricDefinition definitionWithStrategy(String name) {
    if (strategy == null) {
      throw CliException.usage("--strategy: missing (expected: " + STRATEGIES + ")");
    }
    return definition(name);
  }

  private FixedWindow fixedWindow() {
    return bucket == null
        ? FixedWindow.getDefaultInstance()
        : FixedWindow.newBuilder()
            .setBucketMillis(DurationText.parse("--bucket", bucket).toMillis())
            .build();
  }

  private SlidingWindow slidingWindow() {
    if (horizon == null) {
      throw CliException.usage("--horizon: missing (expected: up to 1h)");
    }
    return SlidingWindow.newBuilder()
        .setHorizonMillis(DurationText.parse("--horizon", horizon).toMillis())
        .build();
  }

  private Morris morris() {
    return base == null ? Morris.getDefaultInstance() : Morris.newBuilder().setBase(base).build();
  }

  private HeavyHitters heavyHitters() {
    return mapSize == null
        ? HeavyHitters.getDefaultInstance()
        : HeavyHitters.newBuilder().setMaxMapSize(mapSize).build();
  }

  private Distinct distinct() {
    return log2Registers == null
        ? Distinct.getDefaultInstance()
        : Distinct.newBuilder().setLog2Registers(log2Registers).build();
  }

  private void rejectUnless(String requiredStrategy, String option, @Nullable Object given) {
    if (given != null && !requiredStrategy.equals(strategy)) {
      throw CliException.usage(option + " needs --strategy " + requiredStrategy);
    }
  }

  /** Formats a definition, such as "morris 1.02" or "fixed_window scale 2 by country, device". */
  static String text(MetricDefinition metric) {
    return strategy(metric)
        + (metric.getScale() == 0 ? "" : " scale " + metric.getScale())
        + (metric.hasMinimum()
            ? " minimum " + Decimals.of(metric.getMinimum(), metric.getScale())
            : "")
        + (metric.getLabelsCount() == 0 ? "" : " by " + String.join(", ", metric.getLabelsList()));
  }

  private static String strategy(MetricDefinition metric) {
    return switch (metric.getStrategyCase()) {
      case FIXED_WINDOW, STRATEGY_NOT_SET ->
          metric.getFixedWindow().hasBucketMillis()
              ? "fixed_window "
                  + DurationText.format(
                      Duration.ofMillis(metric.getFixedWindow().getBucketMillis()))
              : "fixed_window";
      case SLIDING_WINDOW ->
          "sliding_window "
              + DurationText.format(
                  Duration.ofMillis(metric.getSlidingWindow().getHorizonMillis()));
      case MORRIS ->
          metric.getMorris().hasBase() ? "morris " + metric.getMorris().getBase() : "morris";
      case HEAVY_HITTERS ->
          metric.getHeavyHitters().hasMaxMapSize()
              ? "heavy_hitters " + metric.getHeavyHitters().getMaxMapSize()
              : "heavy_hitters";
      case DISTINCT ->
          metric.getDistinct().hasLog2Registers()
              ? "distinct " + metric.getDistinct().getLog2Registers()
              : "distinct";
    };
  }

  /** Lists metric names, each with its definition unless that is the default. */
  static String text(List<MetricDefinition> metrics) {
    return String.join(
        ",",
        metrics.stream()
            .map(
                metric ->
                    text(metric).equals("fixed_window")
                        ? metric.getName()
                        : metric.getName() + " (" + text(metric) + ")")
            .toList());
  }
}
