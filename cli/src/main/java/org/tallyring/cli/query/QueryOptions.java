package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Offers each parameter of a form as an option, so that the CLI and REST cannot diverge. */
final class QueryOptions {
  private static final String PREVIOUS = "previous";
  private static final Set<String> EARLIER_TIMES = Set.of("week", "period", "year");

  private final QueryForm form;
  private final Map<String, OptionSpec> options = new LinkedHashMap<>();

  QueryOptions(QueryForm form) {
    this.form = form;
    form.parameters().forEach(parameter -> options.put(parameter, option(form, parameter)));
  }

  private static OptionSpec option(QueryForm form, String parameter) {
    ParameterHelp help = ParameterHelp.of(form, parameter);
    OptionSpec.Builder option =
        OptionSpec.builder(optionName(parameter)).description(help.description());
    if (help.valueLabel().isEmpty()) {
      return option.type(boolean.class).build();
    }
    option.paramLabel(help.valueLabel());
    if (QueryForm.REPEATABLE.contains(parameter)) {
      return option.type(List.class).auxiliaryTypes(String.class).build();
    }
    if (parameter.equals("k")) {
      option.names("-k", "--k");
    }
    if (form == QueryForm.RANK && parameter.equals("compare")) {
      option.arity("0..1").parameterConsumer(new OptionalEarlierTime());
    }
    return option.type(String.class).build();
  }

  private static String optionName(String parameter) {
    return parameter.equals("k") ? "-k" : "--" + parameter.replace('_', '-');
  }

  void addTo(CommandSpec command) {
    options.values().forEach(command::addOption);
  }

  /** The parameters that were given, in a new map. */
  Map<String, List<String>> values() {
    Map<String, List<String>> values = new HashMap<>();
    options.forEach((parameter, option) -> {
      Object value = option.getValue();
      if (value instanceof List<?> list) {
        values.put(parameter, list.stream().map(String::valueOf).toList());
      } else if (value != null
          && (!value.equals(false) || !option.originalStringValues().isEmpty())) {
        values.put(parameter, List.of(value.toString()));
      }
    });
    return values;
  }

  /**
   * Parses parameters of the form.
   *
   * @throws CliException a usage error
   */
  QueryRequest.Builder parse(Map<String, List<String>> values, ByteString key) {
    try {
      QueryRequest.Builder request = form.parse(values, key);
      request
          .getIncludeList()
          .forEach(metric -> NameArguments.checked("--include", FilterText.withoutAll(metric)));
      request.getFunnelList().forEach(metric -> NameArguments.checked("steps", metric));
      // The server rejects other unknown labels, and lists those that exist.
      request.getByList().stream()
          .filter(String::isEmpty)
          .forEach(by -> NameArguments.checked("--by", by));
      return request;
    } catch (StatusRuntimeException invalid) {
      String message = String.valueOf(invalid.getStatus().getDescription());
      String parameter = message.split("[:= ]", 2)[0];
      throw CliException.usage(
          options.containsKey(parameter)
              ? optionName(parameter) + message.substring(parameter.length())
              : message);
    }
  }

  /**
   * Takes the next word only if it names a time: in {@code rank --compare sku-17} it is the key.
   */
  private static final class OptionalEarlierTime implements IParameterConsumer {
    @Override
    public void consumeParameters(Stack<String> words, ArgSpec option, CommandSpec command) {
      String next = words.isEmpty() ? "" : words.peek();
      // "previous" is the key unless the key comes before it or right after it, or --value replaces
      // it.
      boolean hasOtherKey =
          !command.positionalParameters().get(0).stringValues().isEmpty()
              || command.findOption("--value").getValue() != null
              || words.stream().anyMatch(word -> word.matches("--value(=.*)?"))
              || (words.size() > 1 && !words.get(words.size() - 2).startsWith("-"));
      boolean named = EARLIER_TIMES.contains(next) || (next.equals(PREVIOUS) && hasOtherKey);
      option.setValue(named ? words.pop() : PREVIOUS);
    }
  }
}
