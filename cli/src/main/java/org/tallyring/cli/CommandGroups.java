package org.tallyring.cli;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Help;

/** Renders the list of commands in {@code tally --help} under headings. */
final class CommandGroups {

  /** By the first command of each group, in the order in which {@link Tally} registers them. */
  static final Map<String, String> HEADINGS =
      Map.of(
          "standalone", "Start and record",
          "top", "Query",
          "namespace", "Define",
          "snapshot", "Back up",
          "status", "Operate",
          "token", "Deploy",
          "completion", "Other");

  private CommandGroups() {}

  static String render(Help help) {
    if (help.commandSpec().parent() != null) {
      return help.commandList();
    }
    Map<String, Map<String, Help>> groups = new LinkedHashMap<>();
    String heading = "";
    for (Map.Entry<String, Help> command : help.subcommands().entrySet()) {
      heading = HEADINGS.getOrDefault(command.getKey(), heading);
      groups
          .computeIfAbsent(heading, absent -> new LinkedHashMap<>())
          .put(command.getKey(), command.getValue());
    }
    StringBuilder text = new StringBuilder();
    groups.forEach(
        (name, commands) -> text.append("%n%s:%n%s".formatted(name, help.commandList(commands))));
    return text.toString();
  }
}
