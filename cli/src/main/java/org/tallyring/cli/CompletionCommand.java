package org.tallyring.cli;

import org.tallyring.cli.option.ConsoleCommand;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
    name = "completion",
    description = "Prints the completion script for bash and zsh.",
    footer = {"", "Examples:", "  source <(tally completion)"})
final class CompletionCommand extends ConsoleCommand {

  @Override
  public void run() {
    CommandLine tally = spec.root().commandLine();
    console.out().print(AutoComplete.bash(tally.getCommandName(), tally));
    console.out().flush();
  }
}
