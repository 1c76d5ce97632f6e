package org.tallyring.cli.server;

import org.tallyring.cli.cluster.NodeRemoveCommand;
import org.tallyring.cli.config.NodeConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "node",
    description =
        "Runs a node: a bookie, a shard, an aggregator and optionally a ZooKeeper voter, until Ctrl-C.",
    synopsisSubcommandLabel = "[remove]",
    subcommands = NodeRemoveCommand.class,
    footer = {"", "Examples:", "  tally node --config node-1.conf"})
public final class NodeCommand extends ServerCommand {

  @Mixin private ConfigOption config = new ConfigOption();

  @Override
  public void run() {
    roles.node(NodeConfig.read(config.sources()));
  }
}
