package org.tallyring.cli.cluster;

import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.UpdateClusterRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "set",
    description = {
      "Raises the replicas of a running cluster. This cannot be undone.",
      "Stored data is copied in the background. `tally status` shows what the cluster survives."
    },
    footer = {"", "Examples:", "  tally cluster set --replicas 5", "TSV columns: replicas."})
public final class ClusterSetCommand extends AdminCommand {

  @Command(
      name = "cluster",
      description = "Changes the settings of a running cluster.",
      subcommands = ClusterSetCommand.class,
      footer = {"", "Examples:", "  tally cluster set --replicas 5"})
  public static final class Parent {}

  @Mixin private OutputOption output = new OutputOption();

  @Option(
      names = "--replicas",
      paramLabel = "N",
      required = true,
      description =
          "The most replicas of an entry: 3 or 5. With five replicas and five voters, any two nodes can fail.")
  private int replicas;

  @Override
  public void run() {
    UpdateClusterRequest request = UpdateClusterRequest.newBuilder().setReplicas(replicas).build();
    int stored = callAdmin(stub -> stub.updateCluster(request)).getReplicas();
    if (output.format() == OutputFormat.TABLE) {
      console
          .out()
          .printf(
              "entries get up to %s replicas; wait for the stored data with `tally bookies --wait 1h`%n",
              stored);
      console.out().flush();
      return;
    }
    Listing listing = new Listing("clusters", "replicas");
    listing.add(stored);
    listing.print(output.format(), console.out());
  }
}
