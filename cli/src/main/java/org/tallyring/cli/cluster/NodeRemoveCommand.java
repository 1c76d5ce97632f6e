package org.tallyring.cli.cluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.config.NodeFile;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.ServerAddressOption;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.GetStatusRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "remove",
    description = {
      "Removes a running or dead node: drains its ranges, waits until you stop it, restores its replicas on the other nodes, and reports when the machine can go.",
      "If the command is interrupted, run it again."
    },
    footer = {"", "Examples:", "  tally node remove my-cluster/node-4.conf --server 10.0.0.1:7070"})
public final class NodeRemoveCommand extends ConsoleCommand {

  /** Data that was stored on four or more bookies has three replicas. */
  private static final int MIN_REMAINING = 3;

  @Mixin private ServerAddressOption server = new ServerAddressOption();

  @Parameters(paramLabel = "FILE", description = "The node's configuration file.")
  private Path file = Path.of("");

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "1h",
      description = "The time to wait for all steps. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Override
  public void run() {
    Duration limit = DurationOption.parse("--timeout", timeout);
    NodeFile node = NodeFile.read(file);
    if (node.address().equals(server.address())) {
      throw CliException.usage("--server", server.address(), "a node other than " + node.id());
    }
    try (ServerConnection connection = server.connection()) {
      RangeMoves moves = new RangeMoves(console, connection, limit);
      Replication replication = new Replication(console, connection, limit);
      List<Bookie> bookies = replication.bookies();
      if (bookies.stream().noneMatch(bookie -> bookie.getId().equals(node.bookieId()))) {
        throw CliException.failed(
            "%s is not in the cluster at %s: it is removed already, has never started, or belongs to another cluster. Check --server"
                .formatted(node.id(), server.address()));
      }
      if (replication.isRunning(node.bookieId())) {
        int replicas =
            connection
                .admin(stub -> stub.getStatus(GetStatusRequest.getDefaultInstance()))
                .getReplicas();
        requireRemovable(node, writableOthers(bookies, node), Math.max(MIN_REMAINING, replicas));
        // The node may hold the only replica of a ledger.
        replication.awaitReplicas();
        DrainShardRequest drain = DrainShardRequest.newBuilder().setShardId(node.shardId()).build();
        connection.admin(stub -> stub.drainShard(drain));
        moves.awaitDrain("drain " + node.id(), node.shardId());
        console.note(
            node.id() + " is drained. Stop it now, and keep its disk until this command ends");
        replication.awaitStop(node.bookieId());
      }
      replication.awaitRemoval(node.bookieId());
    }
    console.out().println(node.id() + " is removed; its machine can go");
    if (node.isVoter()) {
      console
          .out()
          .println(
              "ZooKeeper lacks a voter until you start "
                  + node.id()
                  + " again, with an empty disk");
    }
    console.out().flush();
  }

  private static long writableOthers(List<Bookie> bookies, NodeFile node) {
    return bookies.stream()
        .filter(bookie -> bookie.getState() == BookieState.BOOKIE_STATE_WRITABLE)
        .filter(bookie -> !bookie.getId().equals(node.bookieId()))
        .count();
  }

  private static void requireRemovable(NodeFile node, long remaining, int needed) {
    if (node.isVoter()) {
      throw CliException.failed(
          "cannot remove %s: it is a running ZooKeeper voter. To replace its machine, stop it, and run `tally bookie replace %s`"
              .formatted(node.id(), node.bookieId()));
    }
    if (remaining < needed) {
      throw CliException.failed(
          "cannot remove %s: the replicas need %d other writable nodes, but the cluster has %d. Start or add a node first"
              .formatted(node.id(), needed, remaining));
    }
  }
}
