package org.tallyring.cli;

import java.util.List;
import org.tallyring.cli.config.PathText;
import org.tallyring.storage.S3Location;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Validates every argument that the help labels FILE or DIR, unless the label also offers URL. A
 * type converter would miss those that are strings because they may be empty, a name or {@code -}.
 */
final class PathArguments {

  private PathArguments() {}

  static void check(ParseResult parsed) {
    for (CommandLine command : parsed.asCommandLineList()) {
      for (ArgSpec argument : command.getCommandSpec().args()) {
        if (isPath(argument)) {
          String name =
              argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
          texts(argument).stream()
              .filter(text -> !(acceptsS3(argument) && S3Location.isUrl(text)))
              .forEach(text -> PathText.parse(name, text));
        }
      }
    }
  }

  private static boolean isPath(ArgSpec argument) {
    List<String> forms = List.of(argument.paramLabel().split("\\|"));
    return (forms.contains("FILE") || forms.contains("DIR")) && !forms.contains("URL");
  }

  private static boolean acceptsS3(ArgSpec argument) {
    return argument.isPositional() && argument.command().findOption("--endpoint") != null;
  }

  /** Includes a default, because it may come from the environment. */
  private static List<String> texts(ArgSpec argument) {
    return argument.originalStringValues().isEmpty() && argument.defaultValue() != null
        ? List.of(argument.defaultValue())
        : argument.originalStringValues();
  }
}
