package org.tallyring.benchmarks.engine;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.proto.v1.RecordBatch;

/**
 * Generates serialized batches of increments, Zipf(1.0) over keys of 16 hexadecimal digits. A key's
 * frequency is independent of its insertion order, so hot keys are far apart in memory.
 *
 * <p>A batch has either one row per key with a repeat count, as the client library sends, or one
 * row per increment.
 */
final class KeyStream {

  private static final int INCREMENTS = 1_000;

  private final int keys;
  private final boolean combined;
  private final byte[][] batches;
  private long rows;

  /**
   * Generates {@code batches} batches, deterministically for a seed.
   *
   * @param combined whether a key's increments in a batch share one row
   */
  KeyStream(int keys, int batches, boolean combined, long seed) {
    this.keys = keys;
    this.combined = combined;
    this.batches = new byte[batches][];
    Random random = new Random(seed);
    ZipfKeys zipf = new ZipfKeys(keys, 1.0);
    int[] ranks = new int[INCREMENTS];
    for (int i = 0; i < batches; i++) {
      for (int j = 0; j < INCREMENTS; j++) {
        ranks[j] = zipf.choose(random);
      }
      this.batches[i] = batch(ranks);
    }
  }

  /** The number of increments per batch. */
  static int increments() {
    return INCREMENTS;
  }

  /** The mean number of rows per batch. */
  double rows() {
    return (double) rows / batches.length;
  }

  /** Returns a batch, wrapping around at the end of the stream. */
  byte[] batch(long number) {
    return batches[(int) (number % batches.length)];
  }

  /** The number of batches needed to hold every key once. */
  int batchesOfAllKeys() {
    return (keys + INCREMENTS - 1) / INCREMENTS;
  }

  /**
   * Returns one of the batches that together hold every key once, in an order unrelated to rank.
   */
  byte[] batchOfAllKeys(int number) {
    int[] ranks = new int[Math.min(INCREMENTS, keys - number * INCREMENTS)];
    // A stride that is coprime to the number of keys visits each key once.
    long step = coprimeStride();
    for (int i = 0; i < ranks.length; i++) {
      ranks[i] = (int) (((long) number * INCREMENTS + i) * step % keys);
    }
    return encode(ranks, new int[0]);
  }

  private long coprimeStride() {
    long step = (long) (keys * 0.618) | 1;
    while (greatestCommonDivisor(step, keys) != 1) {
      step += 2;
    }
    return step;
  }

  private static long greatestCommonDivisor(long one, long other) {
    return other == 0 ? one : greatestCommonDivisor(other, one % other);
  }

  private byte[] batch(int[] ranks) {
    if (!combined) {
      rows += ranks.length;
      return encode(ranks, new int[0]);
    }
    Map<Integer, Integer> repeats = new LinkedHashMap<>();
    for (int rank : ranks) {
      repeats.merge(rank, 1, Integer::sum);
    }
    rows += repeats.size();
    return encode(
        repeats.keySet().stream().mapToInt(Integer::intValue).toArray(),
        repeats.values().stream().mapToInt(Integer::intValue).toArray());
  }

  private static byte[] encode(int[] ranks, int[] repeats) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace("default").addMetrics("clicks").setSequence(1);
    StringBuilder keys = new StringBuilder();
    for (int rank : ranks) {
      String key = ZipfKeys.key(rank);
      keys.append(key);
      batch.addKeyLengths(key.length());
    }
    for (int times : repeats) {
      batch.addRepeats(times);
    }
    return batch
        .setKeys(ByteString.copyFrom(keys.toString(), StandardCharsets.US_ASCII))
        .build()
        .toByteArray();
  }
}
