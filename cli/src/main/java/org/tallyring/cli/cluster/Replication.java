package org.tallyring.cli.cluster;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.CountReplicasRequest;
import org.tallyring.proto.v1.CountReplicasResponse;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.RemoveBookieRequest;

/** Polls the bookies and the replication of their ledgers. Not thread-safe. */
final class Replication {

  private static final long POLL_NANOS = Duration.ofSeconds(1).toNanos();

  /** A count reads the metadata of every ledger, so it may take only 10% of the time. */
  private static final int PAUSE_PER_DURATION = 10;

  private final Console console;
  private final ServerConnection connection;
  private final Duration timeout;
  private final long deadlineNanos;

  /** Starts the timeout, which covers all waits together. */
  Replication(Console console, ServerConnection connection, Duration timeout) {
    this.console = console;
    this.connection = connection;
    this.timeout = timeout;
    this.deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
  }

  List<Bookie> bookies() {
    return poll(stub -> stub.listBookies(ListBookiesRequest.getDefaultInstance())).getBookiesList();
  }

  boolean isRunning(String id) {
    return bookies().stream()
        .anyMatch(bookie ->
            bookie.getId().equals(id) && bookie.getState() != BookieState.BOOKIE_STATE_GONE);
  }

  void awaitStop(String bookie) {
    while (isRunning(bookie)) {
      pause(POLL_NANOS, bookie + " is still running. Stop it, and run the command again");
    }
  }

  /** Waits until all stored data has all its replicas. */
  void awaitReplicas() {
    long totalBytes = 0;
    try (TaskProgress progress = console.progress("replicate", "bytes")) {
      while (true) {
        long startNanos = System.nanoTime();
        CountReplicasResponse count =
            poll(stub -> stub.countReplicas(CountReplicasRequest.getDefaultInstance()));
        if (count.getUnderReplicatedLedgers() == 0 && count.getPendingBytes() == 0) {
          return;
        }
        totalBytes = Math.max(totalBytes, count.getPendingBytes());
        progress.at(totalBytes - count.getPendingBytes(), totalBytes);
        pause(
            Math.max(POLL_NANOS, PAUSE_PER_DURATION * (System.nanoTime() - startNanos)),
            "%d ledgers have too few replicas, and %d bytes remain to be copied. Check `tally bookies` and the controller's log"
                .formatted(count.getUnderReplicatedLedgers(), count.getPendingBytes()));
      }
    }
  }

  /**
   * Decommissions a stopped bookie unless ledgers need re-replication, and returns their number.
   */
  int tryRemoval(String bookie) {
    return tryRemoval(bookie, false);
  }

  private int tryRemoval(String bookie, boolean replace) {
    RemoveBookieRequest request =
        RemoveBookieRequest.newBuilder().setBookieId(bookie).setReplace(replace).build();
    return connection.admin(stub -> stub.removeBookie(request)).getLedgersLeft();
  }

  /** Decommissions a stopped bookie, and returns the number of ledgers that it waited for. */
  int awaitRemoval(String bookie) {
    int initial = tryRemoval(bookie);
    if (initial == 0) {
      return 0;
    }
    console.note(bookie + ": waiting for " + initial + " ledgers to be re-replicated");
    console.note(
        "that needs a bookie for each replica. If %s only needs a new disk, run `tally bookie replace %s` instead"
            .formatted(bookie, bookie));
    try (TaskProgress progress = console.progress("remove " + bookie, "ledgers")) {
      for (int left = initial; left > 0; left = tryRemoval(bookie)) {
        progress.at(initial - Math.min(left, initial), initial);
        pause(
            POLL_NANOS,
            "cannot remove %s: %d ledgers are not re-replicated; check with `tally bookies` that enough bookies are writable"
                .formatted(bookie, left));
      }
    }
    return initial;
  }

  /** Lets a stopped bookie start on an empty disk, once other bookies have all its entries. */
  void awaitReplacement(String bookie) {
    List<String> known = bookies().stream().map(Bookie::getId).toList();
    if (!known.contains(bookie)) {
      throw CliException.failed(
          "%s is not among the bookies %s. If you have replaced or removed it already, start it on an empty disk"
              .formatted(bookie, known));
    }
    if (isRunning(bookie)) {
      console.note("waiting until " + bookie + " has stopped, and its session has expired");
      awaitStop(bookie);
    }
    for (int left = tryRemoval(bookie, true); left > 0; left = tryRemoval(bookie, true)) {
      pause(
          POLL_NANOS,
          "cannot replace %s: the running bookies may lack entries of %d ledgers. Start the bookies that `tally bookies` shows as GONE, and wait until none reports a problem. If the bookie is not Tallyring's, add a bookie instead"
              .formatted(bookie, left));
    }
  }

  private <T> T poll(Function<AdminServiceBlockingStub, T> rpc) {
    return connection.callWithin(
        Duration.ofNanos(Math.max(deadlineNanos - System.nanoTime(), POLL_NANOS)),
        connection.adminStub(),
        rpc,
        failure -> console.note(failure.getMessage() + "; retrying"));
  }

  private void pause(long nanos, String onTimeout) {
    long remainingNanos = deadlineNanos - System.nanoTime();
    if (remainingNanos <= 0) {
      throw CliException.failed("after " + timeout.toSeconds() + " s, " + onTimeout);
    }
    LockSupport.parkNanos(Math.min(nanos, remainingNanos));
    if (Thread.currentThread().isInterrupted()) {
      throw CliException.failed("interrupted");
    }
  }
}
