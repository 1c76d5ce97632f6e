package org.tallyring.benchmarks.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.tallyring.load.Outcomes;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * A Redis connection with a bounded number of increments in flight. One thread both sends commands
 * and reads replies.
 */
final class Pipeline implements AutoCloseable {

  private final Connection connection;
  private final Recipe recipe;
  private final String scriptHash;
  private final boolean replicated;
  private final Outcomes outcomes;
  private final LongAdder acknowledged;

  /**
   * Ring buffers with the scheduled send time, key rank and sampling flag of each increment in
   * flight.
   */
  private final long[] due;

  private final int[] ranks;
  private final boolean[] sampled;
  private long sent;
  private long completed;

  /**
   * Creates a pipeline.
   *
   * @param depth the maximum number of increments in flight
   * @param replicated whether one {@code WAITAOF} acknowledges all increments in flight
   * @param acknowledged the counter of successful increments
   */
  Pipeline(
      Connection connection,
      Recipe recipe,
      String scriptHash,
      int depth,
      boolean replicated,
      Outcomes outcomes,
      LongAdder acknowledged) {
    this.connection = connection;
    this.recipe = recipe;
    this.scriptHash = scriptHash;
    this.replicated = replicated;
    this.outcomes = outcomes;
    this.acknowledged = acknowledged;
    due = new long[depth];
    ranks = new int[depth];
    sampled = new boolean[depth];
  }

  /** Sends an increment, first waiting for replies if the pipeline is full. */
  void send(String member, int rank, long dueNanos, boolean isSampled) {
    if (isFull()) {
      awaitAtMost(due.length / 2);
    }
    int slot = (int) (sent % due.length);
    due[slot] = dueNanos;
    ranks[slot] = rank;
    sampled[slot] = isSampled;
    sent++;
    recipe.send(connection, scriptHash, member);
    if (replicated && isFull()) {
      // Requested now, so that the connections of one thread wait concurrently.
      requestReplication();
    } else if (due.length == 1) {
      flush();
    }
  }

  private boolean isFull() {
    return sent - completed == due.length;
  }

  /** Waits until at most {@code maxInFlight} increments are in flight. */
  void awaitAtMost(int maxInFlight) {
    if (replicated) {
      awaitReplica();
      return;
    }
    while (sent - completed > maxInFlight) {
      completeOldest(readError());
    }
  }

  private void requestReplication() {
    // WAITAOF alone polls a replica before its fsync, and then waits up to a second for the next
    // report.
    connection.sendCommand(Command.WAIT, "1", "0");
    // Waits without a timeout for two durable replicas, as three nodes do.
    connection.sendCommand(Command.WAITAOF, "1", "1", "0");
    flush();
  }

  /** Jedis flushes only when it is asked for replies. */
  private void flush() {
    connection.getMany(0);
  }

  private void awaitReplica() {
    if (!isFull()) {
      requestReplication();
    }
    List<String> errors = new ArrayList<>();
    while (errors.size() < sent - completed) {
      errors.add(readError());
    }
    if (connection.getMany(2).get(1) instanceof JedisDataException e) {
      throw new IllegalStateException("WAITAOF, which needs Redis 7.2 or later, failed", e);
    }
    errors.forEach(this::completeOldest);
  }

  /** Reads the replies to one increment. Returns an empty string if none is an error. */
  private String readError() {
    String error = "";
    for (Object reply : connection.getMany(recipe.replies())) {
      if (reply instanceof JedisDataException e) {
        error = String.valueOf(e.getMessage());
      }
    }
    return error;
  }

  private void completeOldest(String error) {
    int slot = (int) (completed % due.length);
    completed++;
    if (!error.isEmpty()) {
      outcomes.failed(error.split(" ", 2)[0], 0, ranks[slot], true);
      return;
    }
    acknowledged.increment();
    if (sampled[slot]) {
      outcomes.acknowledgements().record(due[slot], System.nanoTime());
    }
  }

  @Override
  public void close() {
    connection.close();
  }
}
