package org.tallyring.cli.cluster;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.tallyring.cli.config.DurationText;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerAddressOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.console.terminal.TaskProgress;
import org.tallyring.proto.v1.RemoveBookieRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "remove",
    description = {
      "Decommissions a bookie that is permanently gone, once its ledgers are re-replicated.",
      "Re-replication starts one minute after the bookie is lost. After the removal, a"
          + " bookie with an empty disk can reuse the id."
    },
    footer = {
      "",
      "Examples:",
      "  tally bookie remove bookie-2",
      "  tally bookie remove bookie-2 --no-wait",
      "TSV columns: bookie, ledgers re-replicated, ledgers left."
    })
public final class BookieRemoveCommand implements Callable<Integer> {

  /** The poll interval. Each poll reads the metadata of every ledger. */
  private static final Duration POLL = Duration.ofSeconds(1);

  private final Console console;

  @Mixin private ServerAddressOption server = new ServerAddressOption();
  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "BOOKIE", description = "The bookie id, as `tally bookies` shows it.")
  private String bookie = "";

  @Option(
      names = "--no-wait",
      description = "Do not wait: remove the bookie only if no ledger needs re-replication.")
  private boolean noWait;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "1h",
      description = "The time to wait for re-replication. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  public BookieRemoveCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    Duration limit = DurationText.parse("--timeout", timeout);
    try (ServerConnection connection = server.connection()) {
      int left = left(connection);
      if (left > 0 && !noWait) {
        await(connection, left, limit);
        print(left, 0);
      } else {
        print(0, left);
      }
    }
    return ExitCode.DONE;
  }

  private int left(ServerConnection connection) {
    RemoveBookieRequest request = RemoveBookieRequest.newBuilder().setBookieId(bookie).build();
    return connection.admin(stub -> stub.removeBookie(request)).getLedgersLeft();
  }

  private void await(ServerConnection connection, int initial, Duration limit) {
    console.note(bookie + ": waiting for " + initial + " ledgers to be re-replicated");
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    try (TaskProgress progress =
        TaskProgress.of("remove " + bookie, "ledgers", console.terminal().err(), System.err)) {
      for (int left = initial; left > 0; left = left(connection)) {
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw CliException.failed(
              ("cannot remove %s: %d ledgers are not re-replicated after %d s; check"
                      + " with `tally bookies` that enough bookies are writable")
                  .formatted(bookie, left, limit.toSeconds()));
        }
        progress.at(initial - Math.min(left, initial), initial);
        LockSupport.parkNanos(POLL.toNanos());
        if (Thread.currentThread().isInterrupted()) {
          throw CliException.failed("interrupted");
        }
      }
    }
  }

  private void print(int copied, int left) {
    if (output.format() == OutputFormat.TABLE) {
      console
          .out()
          .println(
              left == 0
                  ? bookie + " is removed"
                  : bookie + " is not removed yet: " + left + " ledgers need re-replication");
      console.out().flush();
      return;
    }
    Listing listing = new Listing("removals", "bookie", "copied", "left");
    listing.add(bookie, copied, left);
    listing.print(output.format(), console.out());
  }
}
