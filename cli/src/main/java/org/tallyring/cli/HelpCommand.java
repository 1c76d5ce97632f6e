package org.tallyring.cli;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.cli.option.ConsoleCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.UnmatchedArgumentException;

/** Offers {@code --help} as a command. */
@Command(
    name = "help",
    description = "Shows the help of a command.",
    footer = {"", "Examples:", "  tally help namespace create"})
final class HelpCommand extends ConsoleCommand {

  @Parameters(
      paramLabel = "COMMAND",
      arity = "0..*",
      description = "The command, and its subcommand. Default: list all commands.")
  private List<String> names = new ArrayList<>();

  @Override
  public void run() {
    CommandLine command = spec.parent().commandLine();
    for (int i = 0; i < names.size(); i++) {
      CommandLine next = command.getSubcommands().get(names.get(i));
      if (next == null) {
        throw new UnmatchedArgumentException(command, names.subList(i, names.size()));
      }
      command = next;
    }
    command.usage(console.out());
  }
}
