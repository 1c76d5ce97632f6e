package org.tallyring.cli.cluster;

import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.UpdateClusterRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "set",
    description = {
      "Raises the replicas of a running cluster. This cannot be undone.",
      "Stored data is copied in the background. `tally status` shows what the cluster survives."
    },
    footer = {"", "Examples:", "  tally cluster set --replicas 5", "TSV columns: replicas."})
public final class ClusterSetCommand extends ReportCommand {

  @Command(
      name = "cluster",
      description = "Changes the settings of a running cluster.",
      subcommands = ClusterSetCommand.class,
      footer = {"", "Examples:", "  tally cluster set --replicas 5"})
  public static final class Parent {}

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
    output.print(
        console,
        "entries get up to %s replicas; wait for the stored data with `tally bookies --wait 1h`"
            .formatted(stored),
        new Listing("clusters", "replicas").add(stored));
  }
}
