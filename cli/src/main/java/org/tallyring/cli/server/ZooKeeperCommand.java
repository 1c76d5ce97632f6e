package org.tallyring.cli.server;

import java.util.concurrent.Callable;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "zookeeper",
    description = "Runs a ZooKeeper server, single or in an ensemble, until Ctrl-C.",
    footer = {"", "Examples:", "  tally zookeeper --config zookeeper.conf"})
public final class ZooKeeperCommand implements Callable<Integer> {

  private final Roles roles;

  @Mixin private ConfigOption config = new ConfigOption();

  public ZooKeeperCommand(Roles roles) {
    this.roles = roles;
  }

  @Override
  public Integer call() {
    roles.zooKeeper(ZooKeeperConfig.read(config.sources()));
    return ExitCode.DONE;
  }
}
