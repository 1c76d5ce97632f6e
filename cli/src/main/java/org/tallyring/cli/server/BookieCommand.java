package org.tallyring.cli.server;

import java.util.concurrent.Callable;
import org.tallyring.cli.cluster.BookieAcceptLossCommand;
import org.tallyring.cli.cluster.BookieRemoveCommand;
import org.tallyring.cli.cluster.BookieReplaceCommand;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.output.Console;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "bookie",
    description = "Runs a bookie, which stores the journals, until Ctrl-C.",
    synopsisSubcommandLabel = "[remove | replace | accept-loss]",
    footer = {"", "Examples:", "  tally bookie --config bookie.conf"})
public final class BookieCommand implements Callable<Integer> {

  private final Roles roles;

  @Mixin private ConfigOption config = new ConfigOption();

  private BookieCommand(Roles roles) {
    this.roles = roles;
  }

  public static CommandLine commandLine(Roles roles, Console console) {
    return new CommandLine(new BookieCommand(roles))
        .addSubcommand(new BookieRemoveCommand(console))
        .addSubcommand(new BookieReplaceCommand(console))
        .addSubcommand(new BookieAcceptLossCommand(console));
  }

  @Override
  public Integer call() {
    roles.bookie(BookieConfig.read(config.sources()));
    return ExitCode.DONE;
  }
}
