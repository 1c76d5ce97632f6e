package org.tallyring.cli.namespace;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.Amounts;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.DefinitionInput;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;

/** A mixin with one option for each of the given definition fields. */
public final class DefinitionOptions implements DefinitionInput {

  private final Map<String, OptionSpec> options = new LinkedHashMap<>();

  public DefinitionOptions(List<DefinitionField> fields) {
    for (DefinitionField field : fields) {
      boolean negatable = field.type() == Optional.class;
      OptionSpec.Builder option =
          OptionSpec.builder(optionName(field.name()))
              .type(negatable ? Boolean.class : field.type())
              .negatable(negatable)
              .paramLabel(field.placeholder())
              .description(field.help().lines().toArray(String[]::new));
      if (field.type() == List.class) {
        option.auxiliaryTypes(String.class).splitRegex(",");
      }
      options.put(field.name(), option.build());
    }
  }

  /** Picocli calls this when it adds the mixin to a command. */
  @Spec
  void addTo(CommandSpec mixin) {
    options.values().forEach(mixin::addOption);
  }

  @Override
  public boolean has(String field) {
    return value(field) != null;
  }

  @Override
  public @Nullable String text(String field) {
    Object value = value(field);
    return value instanceof List ? String.join(",", list(field)) : (String) value;
  }

  @Override
  public boolean flag(String field) {
    return Boolean.TRUE.equals(value(field));
  }

  @Override
  public @Nullable Integer int32(String field) {
    return (Integer) value(field);
  }

  @Override
  public @Nullable Double fraction(String field) {
    return (Double) value(field);
  }

  @Override
  public @Nullable Long amount(String field, int scale) {
    String text = text(field);
    return text == null ? null : Amounts.minorUnits(optionName(field), text, scale);
  }

  @Override
  public List<String> list(String field) {
    return value(field) instanceof List<?> values
        ? values.stream().map(String.class::cast).toList()
        : List.of();
  }

  @Override
  public RuntimeException invalid(String field, String problem) {
    return CliException.usage(optionName(field) + ": " + problem);
  }

  private @Nullable Object value(String field) {
    return Objects.requireNonNull(options.get(field), field).getValue();
  }

  static String optionName(String field) {
    return "--" + field.replace('_', '-');
  }
}
