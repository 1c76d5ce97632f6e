package org.tallyring.cli.cluster;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableSet;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;

/** Polls the status until the cluster has settled. */
record Settling(Console console, ServerConnection connection) {

  private static final Duration POLL = Duration.ofSeconds(1);

  /**
   * Longer than a server takes for a status, so that a poll just before the deadline can finish.
   */
  private static final Duration MIN_POLL_TIMEOUT = Duration.ofSeconds(10);

  /** The notices and warnings of a cluster whose nodes, ranges or replicas have yet to arrive. */
  private static final ImmutableSet<String> UNSETTLED =
      ImmutableSet.of(
          "REBALANCING",
          "NODE_DOWN",
          "NODE_UNREACHABLE",
          "NODE_FLAPPING",
          "ZOOKEEPER_DOWN",
          "NO_SESSION",
          "UNDER_REPLICATED",
          "ADDING_REPLICAS",
          "STORAGE_UNKNOWN");

  /** Describes the first reason for which a cluster has not settled. */
  static Optional<String> obstacle(GetStatusResponse status) {
    return status.getProblemsList().stream()
        .filter(each -> each.getSeverity().equals("critical") || UNSETTLED.contains(each.getCode()))
        .findFirst()
        .map(StatusCommand::describe)
        .or(() ->
            status.hasStoredReplicas()
                ? Optional.empty()
                : Optional.of("the replicas are not counted yet"));
  }

  /** Returns the first settled status, or the last one when the time is up. */
  GetStatusResponse await(Duration timeout) {
    long deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
    Set<String> noted = new HashSet<>();
    while (true) {
      Duration remaining = Duration.ofNanos(deadlineNanos - System.nanoTime());
      GetStatusResponse status =
          connection.callWithin(
              Comparators.max(remaining, MIN_POLL_TIMEOUT),
              connection.adminStub(),
              stub -> stub.getStatus(GetStatusRequest.getDefaultInstance()),
              failure -> console.note(failure.getMessage() + "; waiting"));
      String obstacle = obstacle(status).orElse(null);
      if (obstacle == null || System.nanoTime() - deadlineNanos >= 0) {
        return status;
      }
      if (noted.add(obstacle)) {
        console.note("waiting: " + obstacle);
      }
      LockSupport.parkNanos(POLL.toNanos());
      if (Thread.currentThread().isInterrupted()) {
        throw CliException.failed("interrupted");
      }
    }
  }
}
