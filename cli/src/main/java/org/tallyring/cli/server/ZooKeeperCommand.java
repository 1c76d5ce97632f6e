package org.tallyring.cli.server;

import org.tallyring.cli.config.ZooKeeperConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "zookeeper",
    description = "Runs a ZooKeeper server, single or in an ensemble, until Ctrl-C.",
    footer = {"", "Examples:", "  tally zookeeper --config zookeeper.conf"})
public final class ZooKeeperCommand extends ServerCommand {

  @Mixin private ConfigOption config = new ConfigOption();

  @Override
  public void run() {
    roles.zooKeeper(ZooKeeperConfig.read(config.sources()));
  }
}
