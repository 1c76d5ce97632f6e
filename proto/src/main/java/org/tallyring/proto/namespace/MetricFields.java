package org.tallyring.proto.namespace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Rounding;
import org.tallyring.proto.v1.WhenFull;

/**
 * Declares, parses and formats the fields of a metric, for REST and the command line. The shards
 * validate their bounds.
 */
public final class MetricFields {

  /** The strategy and its parameters, which a swap changes. */
  public static final List<DefinitionField> STRATEGY =
      Stream.concat(
              Stream.of(
                  new DefinitionField(
                      "strategy",
                      String.class,
                      "NAME",
                      """
                      The counting strategy. A new metric has fixed_window by default.
                      fixed_window: exact, in buckets of minutes or --bucket, hours, days, months and all time.
                      sliding_window: exact to the millisecond over --horizon, and exact totals.
                      morris: approximate, two bytes per counter.
                      heavy_hitters: the keys with the highest counts, in bounded memory.
                      distinct: the approximate number of distinct users.
                      max, min, last: the highest, lowest or latest value instead of a sum.\
                      """)),
              Arrays.stream(StrategyParameter.values()).map(StrategyParameter::field))
          .toList();

  /** All fields of a new metric, other than its name. */
  public static final List<DefinitionField> ALL =
      Stream.concat(
              STRATEGY.stream(),
              Stream.of(
                  new DefinitionField(
                      "labels",
                      List.class,
                      "NAMES",
                      "The labels to filter and group by, at most 4: country,device. Only with"
                          + " fixed_window, distinct, max, min and last.\n`tally metric add-label` adds one later."),
                  new DefinitionField(
                      "scale",
                      Integer.class,
                      "N",
                      "Digits after the decimal point, 0 to 6: 2 stores 19.99 exactly. Only with"
                          + " an exact strategy. Default: 0."),
                  new DefinitionField(
                      "round",
                      String.class,
                      "MODE",
                      "Round amounts with more digits than the scale: half-even or half-up. Default: reject them."),
                  new DefinitionField(
                      "minimum",
                      String.class,
                      "N",
                      "Reject increments that would take a key's all-time count below N, which is"
                          + " at most 0. Only with fixed_window. Default: no minimum."),
                  new DefinitionField(
                      "sampled",
                      Boolean.class,
                      "",
                      "Let increments have a sample weight, and report the sampling error of counts. Only with fixed_window."),
                  new DefinitionField(
                      "when_full",
                      String.class,
                      "STRATEGY",
                      "heavy_hitters: swap to that strategy before the namespace reaches a key or memory limit. Default: stay exact, and reject new keys at the limit.")))
          .toList();

  /** The rounding modes, for error messages. */
  public static final String ROUNDING_RULE = "half-even or half-up";

  private MetricFields() {}

  /** Parses {@link #ALL} fields. */
  public static MetricDefinition parse(String name, DefinitionInput input) {
    MetricDefinition.Builder metric = withStrategy(name, input).addAllLabels(input.list("labels"));
    int scale = Objects.requireNonNullElse(input.int32("scale"), 0);
    if (scale < 0 || scale > Decimals.MAX_SCALE) {
      throw input.invalid("scale", scale + " (expected: 0 to " + Decimals.MAX_SCALE + ")");
    }
    Long minimum = input.amount("minimum", scale);
    if (minimum != null) {
      metric.setMinimum(minimum);
    }
    String whenFull = input.text("when_full");
    if (whenFull != null) {
      if (!whenFull.equals("heavy_hitters")) {
        throw input.invalid("when_full", whenFull + " (expected: heavy_hitters)");
      }
      metric.setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS);
    }
    return metric
        .setScale(scale)
        .setRound(rounding(input))
        .setSampled(input.flag("sampled"))
        .build();
  }

  private static Rounding rounding(DefinitionInput input) {
    String mode = input.text("round");
    if (mode == null) {
      return Rounding.ROUNDING_UNSPECIFIED;
    }
    return rounding(mode)
        .orElseThrow(() -> input.invalid("round", mode + " (expected: " + ROUNDING_RULE + ")"));
  }

  /** Parses a rounding mode, with a hyphen or an underscore. */
  public static Optional<Rounding> rounding(String mode) {
    return switch (mode.replace('-', '_')) {
      case "half_even" -> Optional.of(Rounding.ROUNDING_HALF_EVEN);
      case "half_up" -> Optional.of(Rounding.ROUNDING_HALF_UP);
      default -> Optional.empty();
    };
  }

  /** Parses the {@link #STRATEGY} fields of a swap, which must name a strategy. */
  public static MetricDefinition parseSwap(String name, DefinitionInput input) {
    if (input.text("strategy") == null) {
      throw invalidStrategy(input, "none");
    }
    return withStrategy(name, input).build();
  }

  private static MetricDefinition.Builder withStrategy(String name, DefinitionInput input) {
    String strategy = input.text("strategy");
    if (strategy == null && StrategyParameter.HORIZON.read(input) != null) {
      strategy = "fixed_window";
    }
    for (StrategyParameter parameter : StrategyParameter.values()) {
      if (!parameter.belongsTo(strategy) && parameter.read(input) != null) {
        throw input.invalid(parameter.text(), "requires the strategy " + parameter.strategy);
      }
    }
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName(name);
    if (strategy == null) {
      return metric;
    }
    FieldDescriptor field = MetricDefinition.getDescriptor().findFieldByName(strategy);
    if (field == null || !strategies().getFields().contains(field)) {
      throw invalidStrategy(input, strategy);
    }
    Message.Builder parameters = metric.newBuilderForField(field);
    parametersOf(strategy).forEach(parameter -> parameter.parse(input, parameters));
    return metric.setField(field, parameters.build());
  }

  private static RuntimeException invalidStrategy(DefinitionInput input, String value) {
    List<String> names = strategies().getFields().stream().map(FieldDescriptor::getName).toList();
    int last = names.size() - 1;
    String expected = String.join(", ", names.subList(0, last)) + " or " + names.get(last);
    return input.invalid("strategy", value + " (expected: " + expected + ")");
  }

  /**
   * Returns the fields that are set by name, in output order. A value is a string, a number, true
   * or a list of strings.
   */
  public static Map<String, Object> format(MetricDefinition metric) {
    Map<String, Object> values = new LinkedHashMap<>();
    FieldDescriptor strategy = metric.getOneofFieldDescriptor(strategies());
    values.put("strategy", strategy == null ? "fixed_window" : strategy.getName());
    if (strategy != null) {
      for (StrategyParameter parameter : parametersOf(strategy.getName())) {
        Object value = parameter.format((Message) metric.getField(strategy));
        if (value != null) {
          values.put(parameter.text(), value);
        }
      }
    }
    if (metric.getLabelsCount() > 0) {
      values.put("labels", metric.getLabelsList());
    }
    if (metric.getScale() > 0) {
      values.put("scale", metric.getScale());
    }
    if (metric.getRound() != Rounding.ROUNDING_UNSPECIFIED) {
      values.put(
          "round", metric.getRound().name().replace("ROUNDING_", "").toLowerCase(Locale.ROOT));
    }
    if (metric.hasMinimum()) {
      values.put("minimum", Decimals.of(metric.getMinimum(), metric.getScale()));
    }
    if (metric.getSampled()) {
      values.put("sampled", true);
    }
    if (metric.getWhenFull() == WhenFull.WHEN_FULL_HEAVY_HITTERS) {
      values.put("when_full", "heavy_hitters");
    }
    return values;
  }

  /** Formats a definition, such as "morris 1.02" or "fixed_window scale 2 by country, device". */
  public static String summary(MetricDefinition metric) {
    List<String> unnamed =
        metric.hasFixedWindow() ? List.of("strategy", "bucket") : DefinitionField.names(STRATEGY);
    StringJoiner text = new StringJoiner(" ");
    format(metric.toBuilder().clearLabels().build())
        .forEach((field, value) ->
            text.add(
                unnamed.contains(field)
                    ? value.toString()
                    : value instanceof Boolean ? field : field + " " + value));
    return metric.getLabelsCount() == 0
        ? text.toString()
        : text + " by " + String.join(", ", metric.getLabelsList());
  }

  private static List<StrategyParameter> parametersOf(String strategy) {
    return Arrays.stream(StrategyParameter.values())
        .filter(parameter -> parameter.belongsTo(strategy))
        .toList();
  }

  private static OneofDescriptor strategies() {
    return MetricDefinition.getDescriptor().findFieldByName("fixed_window").getContainingOneof();
  }
}
