package org.tallyring.proto.namespace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of the counting strategies. Each names its strategy, which is a field of {@code
 * MetricDefinition}, and a field of that strategy's message. A field that ends in {@code _millis}
 * is a duration.
 */
enum StrategyParameter {
  BUCKET(
      "fixed_window",
      "bucket_millis",
      String.class,
      "the base resolution, 1s to 1h. It must divide a minute or an hour. Default: 1m."),
  HORIZON(
      "sliding_window",
      "horizon_millis",
      String.class,
      "the time that hits are retained, up to 1h. Required. For fixed_window: quota spans up to"
          + " this length are exact. Default: 0s, for none.",
      "up to 1h"),
  BASE(
      "morris",
      "base",
      Double.class,
      "the base, 1.0003 to 16. The standard error is sqrt((N-1)/2). Default: 1.0004."),
  MAP_SIZE(
      "heavy_hitters",
      "max_map_size",
      Integer.class,
      "the map size, a power of two, 8 to 65536. The map holds up to 3N/4 keys. Default: 4096."),
  LOG2_REGISTERS(
      "distinct",
      "log2_registers",
      Integer.class,
      "the precision, 4 to 16. The standard error is 1.04/sqrt(2^N). Default: 12.");

  final String strategy;
  private final String protoField;
  private final Class<?> type;
  private final String help;

  /** The valid values of a required parameter, for its error message; null if it is optional. */
  private final @Nullable String required;

  StrategyParameter(String strategy, String protoField, Class<?> type, String help) {
    this(strategy, protoField, type, help, null);
  }

  StrategyParameter(
      String strategy, String protoField, Class<?> type, String help, @Nullable String required) {
    this.required = required;
    this.strategy = strategy;
    this.protoField = protoField;
    this.type = type;
    this.help = help;
  }

  boolean belongsTo(@Nullable String name) {
    return strategy.equals(name) || (this == HORIZON && "fixed_window".equals(name));
  }

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  DefinitionField field() {
    return new DefinitionField(
        text(), type, isDuration() ? "SPAN" : "N", "For " + strategy + ": " + help);
  }

  /** Returns the value as the strategy's message stores it; null if it is absent. */
  @Nullable Object read(DefinitionInput input) {
    if (isDuration()) {
      return input.millis(text());
    }
    if (type == Double.class) {
      return input.fraction(text());
    }
    return input.int32(text());
  }

  /** Copies the value to the strategy's message. */
  void parse(DefinitionInput input, Message.Builder parameters) {
    FieldDescriptor field = parameters.getDescriptorForType().findFieldByName(protoField);
    Object value = read(input);
    if (value != null) {
      parameters.setField(field, value);
    } else if (required != null && !field.hasPresence()) {
      throw input.invalid(text(), "none (expected: " + required + ")");
    }
  }

  /** Returns the value in the strategy's message as users write it; null if it is unset. */
  @Nullable Object format(Message parameters) {
    FieldDescriptor field = parameters.getDescriptorForType().findFieldByName(protoField);
    if (field.hasPresence() && !parameters.hasField(field)) {
      return null;
    }
    Object value = parameters.getField(field);
    return isDuration() ? NamespaceFields.duration((long) value) : value;
  }

  private boolean isDuration() {
    return protoField.endsWith("_millis");
  }
}
