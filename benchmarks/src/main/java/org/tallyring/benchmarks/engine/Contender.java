package org.tallyring.benchmarks.engine;

import com.google.protobuf.InvalidProtocolBufferException;

/**
 * An engine under comparison. It applies batches, counts exactly in four windows, and ranks the top
 * 1,000 keys of each.
 */
interface Contender {

  /** The number of ranked keys per window. */
  int K = 1_000;

  /** The name shown in the results. */
  String name();

  /** Applies a serialized batch at an event time. */
  void apply(byte[] batch, long timeMillis) throws InvalidProtocolBufferException;

  /**
   * Ranks the hour, day, month and all time.
   *
   * @return the highest count of all time
   */
  long rank(long timeMillis);

  /**
   * Runs the part of a snapshot that blocks the writer.
   *
   * @return the remaining work, to run concurrently with the writer
   */
  Runnable snapshot();
}
