package org.tallyring.cli.ingest;

import com.google.common.primitives.Ints;
import com.google.protobuf.Descriptors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.files.NewMetrics;
import org.tallyring.mapping.InputColumns;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Rounding;
import picocli.CommandLine.Option;

/** The options of the metrics that an import creates. */
final class NewMetricOptions {

  private static final List<String> STRATEGIES =
      List.of("fixed_window", "distinct", "max", "min", "last");

  @Option(
      names = "--scale",
      paramLabel = "[METRIC=]N",
      description =
          "Digits after the decimal point, 0 to 6, of the metrics that --create makes, or of one. Repeatable. Default: those of the amounts in a file, 0 for a stream.")
  private List<String> scales = new ArrayList<>();

  @Option(
      names = "--strategy",
      paramLabel = "[METRIC=]NAME",
      description =
          "The strategy of the metrics that --create makes, or of one: fixed_window, distinct, max, min or last. Repeatable. Default: fixed_window.")
  private List<String> strategies = new ArrayList<>();

  @Option(
      names = "--round",
      paramLabel = "MODE",
      description =
          "How the metrics that --create makes round amounts to their scale: half-even or half-up. Default: such amounts are rejected.")
  private @Nullable String round;

  /**
   * Parses the options.
   *
   * @param mapping names the metrics that an option can refer to, together with {@code metric}
   */
  NewMetrics parse(InputColumns mapping, @Nullable String metric) {
    Predicate<String> isMapped =
        name ->
            mapping.metric() != null
                || name.equals(metric)
                || mapping.amounts().metrics().contains(name);
    return new NewMetrics(
        byMetric("--scale", scales, isMapped, NewMetricOptions::scale),
        byMetric("--strategy", strategies, isMapped, NewMetricOptions::strategy),
        rounding());
  }

  private static <T> Map<String, T> byMetric(
      String option, List<String> values, Predicate<String> isMapped, Function<String, T> parser) {
    Map<String, T> parsed = new HashMap<>();
    for (String value : values) {
      int equals = value.indexOf('=');
      String metric = value.substring(0, Math.max(0, equals));
      if (equals >= 0 && !isMapped.test(metric)) {
        throw CliException.usage(option, value, "a metric of --amount or --metric before =");
      }
      parsed.put(metric, parser.apply(value.substring(equals + 1)));
    }
    return parsed;
  }

  private static int scale(String text) {
    Integer scale = Ints.tryParse(text);
    if (scale == null || scale < 0 || scale > Decimals.MAX_SCALE) {
      throw CliException.usage("--scale", text, "0 to " + Decimals.MAX_SCALE);
    }
    return scale;
  }

  private static MetricDefinition strategy(String name) {
    if (!STRATEGIES.contains(name)) {
      throw CliException.usage(
          "--strategy",
          name,
          String.join(", ", STRATEGIES) + "; create other metrics with `tally metric create`");
    }
    Descriptors.FieldDescriptor field = MetricDefinition.getDescriptor().findFieldByName(name);
    return MetricDefinition.newBuilder()
        .setField(field, MetricDefinition.getDefaultInstance().getField(field))
        .build();
  }

  private Rounding rounding() {
    return round == null
        ? Rounding.ROUNDING_UNSPECIFIED
        : MetricFields.rounding(round)
            .orElseThrow(() ->
                CliException.usage("--round", String.valueOf(round), MetricFields.ROUNDING_RULE));
  }
}
