package org.tallyring.cli.server;

import java.util.concurrent.Callable;
import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "aggregator",
    description = "Runs an aggregator, which merges rankings and serves queries, until Ctrl-C.",
    footer = {"", "Examples:", "  tally aggregator --config aggregator.conf"})
public final class AggregatorCommand implements Callable<Integer> {

  private final Roles roles;

  @Mixin private ConfigOption config = new ConfigOption();

  public AggregatorCommand(Roles roles) {
    this.roles = roles;
  }

  @Override
  public Integer call() {
    roles.aggregator(AggregatorRoleConfig.read(config.sources()));
    return ExitCode.DONE;
  }
}
