package org.tallyring.client.recording;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.tallyring.client.RecordFailure;

/**
 * The settings of a {@link Recorder}.
 *
 * @param namespace the namespace of every increment
 * @param deadline how long an increment may wait for its acknowledgement
 * @param maxBytesInFlight the maximum size of the unacknowledged increments
 * @param maxBlock how long a caller may block while that size is reached
 * @param onFailure receives each failure without a future, and its number of identical increments;
 *     it is called on the loop and must not block
 */
public record RecordingSettings(
    String namespace,
    Duration deadline,
    long maxBytesInFlight,
    Duration maxBlock,
    ObjIntConsumer<RecordFailure> onFailure) {

  /** A batch is sealed when its keys reach this size; with its other columns it is about 16 KiB. */
  static final int BATCH_KEY_BYTES = 14 << 10;

  /** A batch is sealed when it has this many rows. */
  static final int BATCH_ROWS = 1000;

  /**
   * How long a batch waits for more rows while no batch of its range is in flight. A message, a
   * journal entry and an fsync cost as much as fifty increments, so this wait sets the CPU cost of
   * moderate traffic. A batch whose result is awaited leaves earlier, once its shard is idle.
   */
  static final Duration LINGER = Duration.ofMillis(6);

  /** With more open batches than this, they linger proportionally longer. */
  private static final int BATCHES_PER_LINGER = 8;

  static final Duration MAX_LINGER = LINGER.multipliedBy(8);

  /**
   * How long it waits while one is in flight, so that under load batches grow with the cluster's
   * latency instead of multiplying. While sealed batches are queued, only {@link #TIME_PRECISION}
   * limits the wait.
   */
  static final Duration LINGER_WHILE_BUSY = Duration.ofMillis(20);

  /**
   * Rows without an event time share the age of their batch, so such a batch is open for at most
   * this long. A lower age is not sent.
   */
  static final Duration TIME_PRECISION = Duration.ofMillis(100);

  /** The maximum number of batches in flight per range. */
  static final int BATCHES_IN_FLIGHT = 8;

  /** A stream is replaced if it delivers no response for this long while a batch waits. */
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The longest wait of a batch on a stream that delivers other responses. Replacing that stream
   * discards the responses in flight for all ranges, and adds their retries to a slow shard's load.
   */
  private static final Duration SLOW_RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /** How long a session's first batch may stay in doubt. Ranges expire sessions after 1 hour. */
  static final Duration MAX_SESSION_DOUBT = Duration.ofMinutes(30);

  /** After this long without progress, the topology is requested from another server. */
  static final Duration STALE_TOPOLOGY_AFTER = Duration.ofSeconds(2);

  /** After this long without an acknowledgement, health counts a range as not writable. */
  static final Duration STALLED_AFTER = Duration.ofSeconds(3);

  /** The interval at which this many open batches are sealed, if no caller awaits them. */
  static long lingerNanos(int batches) {
    return Math.min(MAX_LINGER.toNanos(), LINGER.toNanos() * batches / BATCHES_PER_LINGER);
  }

  /** The settings for a source. An importer must not drop rows, so it blocks until the deadline. */
  public RecordingSettings forSource() {
    return new RecordingSettings(namespace, deadline, maxBytesInFlight, deadline, onFailure);
  }

  /**
   * How long a batch waits for its response, so that half of the deadline is left for a retry. A
   * deadline below {@link #RESPONSE_TIMEOUT} is too short to tell a lost response from a slow one.
   */
  Duration batchTimeout() {
    return deadline.compareTo(RESPONSE_TIMEOUT) < 0
        ? SLOW_RESPONSE_TIMEOUT
        : Collections.min(List.of(deadline.dividedBy(2), SLOW_RESPONSE_TIMEOUT));
  }

  /** The interval of timeout checks: 10% of the deadline, between 5 ms and 1 s. */
  Duration tick() {
    Duration tenth = deadline.dividedBy(10);
    if (tenth.compareTo(Duration.ofMillis(5)) < 0) {
      return Duration.ofMillis(5);
    }
    return tenth.compareTo(Duration.ofSeconds(1)) > 0 ? Duration.ofSeconds(1) : tenth;
  }
}
