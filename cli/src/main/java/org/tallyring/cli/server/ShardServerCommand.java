package org.tallyring.cli.server;

import org.tallyring.cli.config.ShardConfig;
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
public final class ShardServerCommand extends ServerCommand {

  @Mixin private ConfigOption config = new ConfigOption();

  @Override
  public void run() {
    roles.shardServer(ShardConfig.read(config.sources()));
  }
}
