package org.tallyring.cli.server;

import org.tallyring.cli.config.AggregatorRoleConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "aggregator",
    description = "Runs an aggregator, which merges rankings and serves queries, until Ctrl-C.",
    footer = {"", "Examples:", "  tally aggregator --config aggregator.conf"})
public final class AggregatorCommand extends ServerCommand {

  @Mixin private ConfigOption config = new ConfigOption();

  @Override
  public void run() {
    roles.aggregator(AggregatorRoleConfig.read(config.sources()));
  }
}
