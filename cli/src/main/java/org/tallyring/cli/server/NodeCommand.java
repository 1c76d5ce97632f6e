package org.tallyring.cli.server;

import java.util.concurrent.Callable;
import org.tallyring.cli.cluster.NodeRemoveCommand;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.output.Console;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "node",
    description =
        "Runs a node: a bookie, a shard, an aggregator and optionally a ZooKeeper voter, until Ctrl-C.",
    synopsisSubcommandLabel = "[remove]",
    footer = {"", "Examples:", "  tally node --config node-1.conf"})
public final class NodeCommand implements Callable<Integer> {

  private final Roles roles;

  @Mixin private ConfigOption config = new ConfigOption();

  private NodeCommand(Roles roles) {
    this.roles = roles;
  }

  public static CommandLine commandLine(Roles roles, Console console) {
    return new CommandLine(new NodeCommand(roles)).addSubcommand(new NodeRemoveCommand(console));
  }

  @Override
  public Integer call() {
    roles.node(NodeConfig.read(config.sources()));
    return ExitCode.DONE;
  }
}
