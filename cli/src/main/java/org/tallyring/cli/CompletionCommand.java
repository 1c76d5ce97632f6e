package org.tallyring.cli;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
    name = "completion",
    description = "Prints the completion script for bash and zsh.",
    footer = {"", "Examples:", "  source <(tally completion)"})
final class CompletionCommand implements Runnable {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    CommandLine tally = spec.root().commandLine();
    spec.commandLine().getOut().print(AutoComplete.bash(tally.getCommandName(), tally));
    spec.commandLine().getOut().flush();
  }
}
