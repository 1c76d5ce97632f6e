package org.tallyring.cli.server;

import java.util.concurrent.Callable;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "shard-server",
    description = "Runs a shard server, which owns ranges and counts their keys, until Ctrl-C.",
    footer = {
      "",
      "Examples:",
      "  tally shard-server --config shard-server.conf --set shard.id=shard-2 --set shard.port=7072"
    })
public final class ShardServerCommand implements Callable<Integer> {

  private final Roles roles;

  @Mixin private ConfigOption config = new ConfigOption();

  public ShardServerCommand(Roles roles) {
    this.roles = roles;
  }

  @Override
  public Integer call() {
    roles.shardServer(ShardConfig.read(config.sources()));
    return ExitCode.DONE;
  }
}
