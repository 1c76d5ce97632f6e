package org.tallyring.cli.cluster;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Polls the topology until range moves are complete. Not thread-safe. */
final class RangeMoves {

  private static final Duration POLL = Duration.ofMillis(200);

  /** The minimum timeout of a poll, so that one that starts just before the deadline can finish. */
  private static final Duration MIN_POLL_TIMEOUT = Duration.ofSeconds(5);

  private final Console console;
  private final ServerConnection connection;
  private final long deadlineNanos;
  private final Duration timeout;

  /** Starts the timeout, which covers all calls of {@link #await} together. */
  RangeMoves(Console console, ServerConnection connection, Duration timeout) {
    this.console = console;
    this.connection = connection;
    this.timeout = timeout;
    this.deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
  }

  /**
   * Waits until no ranges remain, and shows the progress.
   *
   * @param task the name in the progress bar and in the error message
   * @param left counts the remaining ranges
   * @return the highest count seen
   * @throws CliException on timeout, also if the server is unreachable until then
   */
  int await(String task, ToIntFunction<Topology> left) {
    int remaining = left.applyAsInt(topology());
    int total = remaining;
    try (TaskProgress progress = console.progress(task, "ranges")) {
      progress.at(0, total);
      while (remaining > 0) {
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw CliException.failed(
              task
                  + ": "
                  + remaining
                  + " ranges left after "
                  + timeout.toSeconds()
                  + " s; the moves continue, see `tally ranges`");
        }
        LockSupport.parkNanos(POLL.toNanos());
        if (Thread.currentThread().isInterrupted()) {
          throw CliException.failed("interrupted");
        }
        remaining = left.applyAsInt(topology());
        total = Math.max(total, remaining);
        progress.at(total - remaining, total);
      }
    }
    return total;
  }

  /** As {@link #await}, until a shard has no ranges. Also fails if its drain ends before that. */
  int awaitDrain(String task, String shard) {
    // The first topologies may be older than the drain request.
    AtomicBoolean hasBegun = new AtomicBoolean();
    return await(
        task,
        topology -> {
          for (ShardMember member : topology.getShardsList()) {
            boolean draining = member.getState() == MemberState.MEMBER_STATE_DRAINING;
            if (member.getId().equals(shard) && hasBegun.getAndSet(draining) && !draining) {
              throw CliException.failed(
                  task + ": cancelled, or ended by a restart. Do not stop the shard yet");
            }
          }
          return countOnShard(topology, shard);
        });
  }

  private Topology topology() {
    return connection
        .callWithin(
            Duration.ofNanos(
                Math.max(MIN_POLL_TIMEOUT.toNanos(), deadlineNanos - System.nanoTime())),
            TopologyServiceGrpc.newBlockingStub(connection.channel()),
            stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()),
            failure -> console.note(failure.getMessage() + "; waiting"))
        .getTopology();
  }

  /** Counts the ranges that a shard owns or is assigned. */
  private static int countOnShard(Topology topology, String shard) {
    return (int)
        topology.getRangesList().stream()
            .filter(range -> range.getOwner().equals(shard) || range.getAssigned().equals(shard))
            .count();
  }

  /** Counts the ranges that are assigned to a live shard which does not serve them yet. */
  static int moving(Topology topology) {
    Set<String> live =
        topology.getShardsList().stream().map(ShardMember::getId).collect(Collectors.toSet());
    return (int)
        topology.getRangesList().stream()
            .filter(range -> live.contains(range.getAssigned()) && !hasArrived(range))
            .count();
  }

  private static boolean hasArrived(RangeOwnership range) {
    return range.getServing() && range.getOwner().equals(range.getAssigned());
  }
}
