package org.tallyring.client.recording;

import java.time.Duration;

/**
 * Tracks the latest awaited batches of one stream, to decide when the next ones leave. Confined to
 * the loop.
 *
 * <p>A message with its fsyncs costs as much as 50 batches. So awaited batches collect while a
 * round is in flight, also to another shard: its callers are about to record again, and would
 * otherwise just miss the next message. The wait follows the shard's latency. A fixed one would
 * multiply the messages when the cluster is slow, and so keep it slow.
 */
final class Round {

  /** Leaves a margin to {@link RecordingSettings#TIME_PRECISION}. */
  static final Duration MAX_WAIT = Duration.ofMillis(80);

  private static final int WAIT_IN_ROUND_TRIPS = 3;
  private static final int SMOOTHING = 16;

  /** Waiting for fewer callers of another shard would add latency, and save few messages. */
  private static final int MIN_SHARED_ROWS = 4;

  private long latencyNanos;
  private long startedAt;
  private int missingResponses;
  private long rows;

  Round(long now) {
    startedAt = now;
  }

  /** Adds a batch. The round ends when the stream has responded to all batches in flight. */
  void add(int batchRows, int batchesInFlight, long now) {
    rows = (missingResponses == 0 ? 0 : rows) + batchRows;
    missingResponses = batchesInFlight;
    startedAt = now;
  }

  void responded(int batches) {
    missingResponses = Math.max(0, missingResponses - batches);
  }

  /** Notes the time from sending a batch to its acknowledgement. */
  void measured(long nanos) {
    latencyNanos += (Math.min(nanos, MAX_WAIT.toNanos()) - latencyNanos) / SMOOTHING;
  }

  /** The longest time that the next round waits. */
  long maxWaitNanos() {
    return Math.min(WAIT_IN_ROUND_TRIPS * latencyNanos, MAX_WAIT.toNanos());
  }

  /**
   * Whether this stream's next round waits for a round in flight, which may be this one. It does
   * not after a pause in its own traffic, nor for a shard that is much slower or overdue.
   */
  boolean waitsFor(Round other, long now) {
    long maxWait = maxWaitNanos();
    return other.missingResponses > 0
        && (other == this || other.rows >= MIN_SHARED_ROWS)
        && other.latencyNanos <= maxWait
        && now - other.startedAt < maxWait
        && now - startedAt < maxWait;
  }
}
