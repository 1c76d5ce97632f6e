package org.tallyring.cli.cluster;

import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerAddressOption;
import org.tallyring.cli.output.Listing;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.CancelDrainRequest;
import org.tallyring.proto.v1.DrainShardRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drain",
    description = {"Hands off all ranges of a shard, and reports when the shard can be stopped."},
    footer = {
      "",
      "Examples:",
      "  tally drain shard-2",
      "TSV columns: shard, ranges handed off, ranges left. With --cancel: shard, whether it was draining."
    })
public final class DrainCommand extends ConsoleCommand {

  @Mixin private ServerAddressOption server = new ServerAddressOption();
  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "SHARD", description = "The shard id, as `tally shards` shows it.")
  private String shard = "";

  @Option(names = "--no-wait", description = "Request the drain and return immediately.")
  private boolean noWait;

  @Option(
      names = "--cancel",
      description =
          "End the drain and return immediately. The shard gets its share of the ranges back.")
  private boolean cancel;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "10m",
      description = "The time to wait for the drain. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Override
  public void run() {
    try (ServerConnection connection = server.connection()) {
      if (cancel) {
        cancel(connection);
        return;
      }
      RangeMoves moves =
          new RangeMoves(console, connection, DurationOption.parse("--timeout", timeout));
      int left =
          connection
              .admin(
                  stub -> stub.drainShard(DrainShardRequest.newBuilder().setShardId(shard).build()))
              .getRangesLeft();
      if (noWait) {
        print(0, left);
      } else {
        int seen = moves.awaitDrain("drain " + shard, shard);
        print(Math.max(left, seen), 0);
      }
    }
  }

  private void cancel(ServerConnection connection) {
    CancelDrainRequest request = CancelDrainRequest.newBuilder().setShardId(shard).build();
    boolean cancelled = connection.admin(stub -> stub.cancelDrain(request)).getCancelled();
    output.print(
        console,
        shard
            + (cancelled ? " is no longer draining, and gets its share back" : " is not draining"),
        new Listing("drains", "shard", "cancelled").add(shard, cancelled));
  }

  private void print(int handedOff, int left) {
    output.print(
        console,
        left == 0
            ? shard + " is empty and may be stopped"
            : shard + " is handing off " + left + " ranges",
        new Listing("drains", "shard", "handed_on", "left").add(shard, handedOff, left));
  }
}
