package org.tallyring.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The same as {@code --help}, for who looks for a verb. */
@Command(
    name = "help",
    description = "Says more about a verb.",
    footer = {"", "Examples:", "  tally help top", "  tally help namespace create"})
final class HelpCommand implements Runnable {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "VERB", arity = "0..*", description = "The verb. Default: all.")
  private List<String> verb = new ArrayList<>();

  @Override
  public void run() {
    CommandLine command = spec.parent().commandLine();
    for (int i = 0; i < verb.size(); i++) {
      CommandLine next = command.getSubcommands().get(verb.get(i));
      if (next == null) {
        throw new UnmatchedArgumentException(command, verb.subList(i, verb.size()));
      }
      command = next;
    }
    command.usage(spec.commandLine().getOut());
  }
}
