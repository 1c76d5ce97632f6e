package org.tallyring.cli.server;

import org.tallyring.cli.cluster.BookieAcceptLossCommand;
import org.tallyring.cli.cluster.BookieRemoveCommand;
import org.tallyring.cli.cluster.BookieReplaceCommand;
import org.tallyring.cli.config.BookieConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "bookie",
    description = "Runs a bookie, which stores the journals, until Ctrl-C.",
    synopsisSubcommandLabel = "[remove | replace | accept-loss]",
    subcommands = {
      BookieRemoveCommand.class,
      BookieReplaceCommand.class,
      BookieAcceptLossCommand.class
    },
    footer = {"", "Examples:", "  tally bookie --config bookie.conf"})
public final class BookieCommand extends ServerCommand {

  @Mixin private ConfigOption config = new ConfigOption();

  @Override
  public void run() {
    roles.bookie(BookieConfig.read(config.sources()));
  }
}
