package org.tallyring.benchmarks.redis;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.tallyring.load.Outcomes;

/**
 * A Redis connection with a bounded number of increments in flight. One thread both sends commands
 * and reads replies.
 */
final class Pipeline implements AutoCloseable {

  /** Waits without a timeout for two durable replicas, as three nodes do. */
  private static final byte[] WAITAOF = RespConnection.encode("WAITAOF", "1", "1", "0");

  /**
   * Precedes {@link #WAITAOF}, which alone polls a replica before its fsync, and then waits up to a
   * second for the next report.
   */
  private static final byte[] WAIT = RespConnection.encode("WAIT", "1", "0");

  private final RespConnection connection;
  private final boolean replicated;
  private final IncrementTemplate template;
  private final int replies;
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
      RespConnection connection,
      Recipe recipe,
      String scriptHash,
      int depth,
      boolean replicated,
      Outcomes outcomes,
      LongAdder acknowledged) {
    this.connection = connection;
    this.replicated = replicated;
    this.template = new IncrementTemplate(recipe, scriptHash);
    this.replies = recipe.replies();
    this.outcomes = outcomes;
    this.acknowledged = acknowledged;
    due = new long[depth];
    ranks = new int[depth];
    sampled = new boolean[depth];
  }

  /** Sends an increment, first waiting for replies if the pipeline is full. */
  void send(byte[] member, int rank, long dueNanos, boolean isSampled) throws IOException {
    if (isFull()) {
      awaitAtMost(due.length / 2);
    }
    int slot = (int) (sent % due.length);
    due[slot] = dueNanos;
    ranks[slot] = rank;
    sampled[slot] = isSampled;
    sent++;
    connection.write(template.with(member));
    if (replicated && isFull()) {
      // Requested now, so that the connections of one thread wait concurrently.
      requestReplication();
    } else if (due.length == 1) {
      connection.flush();
    }
  }

  private boolean isFull() {
    return sent - completed == due.length;
  }

  /** Flushes the buffer and reads the replies that have arrived. */
  void idle() throws IOException {
    connection.flush();
    while (!replicated && completed < sent && connection.hasReply()) {
      completeOldest(readError());
    }
  }

  /** Waits until at most {@code maxInFlight} increments are in flight. */
  void awaitAtMost(int maxInFlight) throws IOException {
    if (replicated) {
      awaitReplica();
      return;
    }
    connection.flush();
    while (sent - completed > maxInFlight) {
      completeOldest(readError());
    }
  }

  private void requestReplication() throws IOException {
    connection.write(WAIT);
    connection.write(WAITAOF);
    connection.flush();
  }

  private void awaitReplica() throws IOException {
    if (!isFull()) {
      requestReplication();
    }
    List<String> errors = new ArrayList<>();
    while (errors.size() < sent - completed) {
      errors.add(readError());
    }
    connection.reply(); // of WAIT
    String reply = connection.reply();
    if (reply.startsWith("-")) {
      throw new IOException("WAITAOF, which needs Redis 7.2 or later, failed: " + reply);
    }
    errors.forEach(this::completeOldest);
  }

  /** Reads the replies to one increment. Returns an empty string if none is an error. */
  private String readError() throws IOException {
    String error = "";
    for (int i = 0; i < replies; i++) {
      String reply = connection.reply();
      if (reply.startsWith("-")) {
        error = reply;
      }
    }
    return error;
  }

  private void completeOldest(String error) {
    int slot = (int) (completed % due.length);
    completed++;
    if (!error.isEmpty()) {
      outcomes.failed(error.substring(1).split(" ", 2)[0], 0, ranks[slot], true);
      return;
    }
    acknowledged.increment();
    if (sampled[slot]) {
      outcomes.acknowledgements().record(due[slot], System.nanoTime());
    }
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
