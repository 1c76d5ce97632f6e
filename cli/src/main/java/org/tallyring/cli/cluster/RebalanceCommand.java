package org.tallyring.cli.cluster;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerAddressOption;
import org.tallyring.cli.output.Listing;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "rebalance",
    description = {
      "Rebalances the ranges by their current load, and waits for the moves.",
      "The cluster rebalances automatically. This command also separates heavy ranges"
          + " when the gain is small."
    },
    footer = {
      "",
      "Examples:",
      "  tally rebalance --dry-run",
      "TSV columns: range, from, to, reason; with --history: time, controller, ranges"
          + " moved, reason."
    })
public final class RebalanceCommand extends ConsoleCommand {

  /** Each round leaves fewer ranges to move, so more rounds mean that something else moves them. */
  private static final int MAX_ROUNDS = 1_000;

  @Mixin private ServerAddressOption server = new ServerAddressOption();
  @Mixin private OutputOption output = new OutputOption();

  @ArgGroup private ReadOnlyMode only = new ReadOnlyMode();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "10m",
      description = "The time to wait for the moves. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  /** The mutually exclusive options that change nothing. */
  private static final class ReadOnlyMode {
    @Option(
        names = "--dry-run",
        description = "Show the planned moves and their reasons, and change nothing.")
    private boolean dryRun;

    @Option(
        names = "--history",
        description = "Show the controller's latest decisions, and change nothing.")
    private boolean history;
  }

  @Override
  public void run() {
    try (ServerConnection connection = server.connection()) {
      RangeMoves moves =
          new RangeMoves(console, connection, DurationOption.parse("--timeout", timeout));
      if (only.history) {
        printDecisions(rebalance(connection, true).getDecisionsList());
      } else if (only.dryRun) {
        RebalanceResponse plan = rebalance(connection, true);
        print(plan.getMovesList());
        console.note(
            plan.getMovesCount()
                + " ranges would move"
                + (plan.getRangesMoving() == 0
                    ? ""
                    : ", " + plan.getRangesMoving() + " are moving now")
                + (plan.getLoadsKnown() ? "" : "; loads are not known yet"));
      } else {
        print(rebalanceUntilStable(connection, moves));
      }
    }
  }

  private List<RangeMove> rebalanceUntilStable(ServerConnection connection, RangeMoves moves) {
    List<RangeMove> moved = new ArrayList<>();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      moves.await("rebalance", RangeMoves::moving);
      RebalanceResponse started = rebalance(connection, false);
      moved.addAll(started.getMovesList());
      if (started.getMovesCount() == 0 && started.getRangesMoving() == 0) {
        console.note(moved.size() + " ranges moved; no further move improves the balance");
        return moved;
      }
    }
    throw CliException.failed(
        "the rebalance did not finish in "
            + MAX_ROUNDS
            + " rounds; check `tally rebalance --history` and `tally shards`");
  }

  private static RebalanceResponse rebalance(ServerConnection connection, boolean dryRun) {
    return connection.admin(
        stub -> stub.rebalance(RebalanceRequest.newBuilder().setDryRun(dryRun).build()));
  }

  private void print(List<RangeMove> moves) {
    Listing listing = new Listing("moves", "range", "from", "to", "reason");
    for (RangeMove move : moves) {
      listing.add(
          move.getRangeId(),
          move.getFrom(),
          move.getTo(),
          move.getReason().name().replace("MOVE_REASON_", ""));
    }
    listing.print(output.format(), console.out());
  }

  private void printDecisions(List<Decision> decisions) {
    Listing listing = new Listing("decisions", "time", "controller", "moves", "reason");
    for (Decision decision : decisions) {
      listing.add(
          Instant.ofEpochMilli(ProtoTimes.millis(decision.getDecisionTime())).toString(),
          decision.getDecidedBy(),
          decision.getMoves(),
          decision.getReason());
    }
    listing.print(output.format(), console.out());
  }
}
