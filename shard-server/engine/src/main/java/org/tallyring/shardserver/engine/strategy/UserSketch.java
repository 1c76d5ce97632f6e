package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import java.util.List;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.hll.HllUnion;
import org.apache.datasketches.hll.TgtHllType;
import org.tallyring.query.scan.Users;

/**
 * Estimates the number of distinct users with DataSketches' HyperLogLog (P. Flajolet et al.:
 * HyperLogLog: the analysis of a near-optimal cardinality estimation algorithm, 2007). It starts as
 * an exact list of hashes, and switches to registers when those take less memory.
 *
 * <p>Registers have 8 bits, the type with the simplest state. Its serialized form is bit-identical
 * to its memory layout, so a replay from a snapshot reaches the same state as one without.
 */
final class UserSketch implements Users {

  /** Gives a standard error of 1.6%. */
  static final int DEFAULT_LOG2_REGISTERS = 12;

  static final int MIN_LOG2_REGISTERS = 4;

  /** Takes 64 KiB of registers per key and bucket. */
  static final int MAX_LOG2_REGISTERS = 16;

  /** The heap overhead of the objects, excluding their arrays. */
  private static final int OBJECT_BYTES = 80;

  /** HyperLogLog's standard error is this divided by the square root of the number of registers. */
  private static final double ERROR_FACTOR = 1.04;

  private final HllSketch sketch;

  UserSketch(int log2Registers) {
    this(new HllSketch(log2Registers, TgtHllType.HLL_8));
  }

  private UserSketch(HllSketch sketch) {
    this.sketch = sketch;
  }

  /** A copy that behaves identically under further updates. */
  UserSketch copy() {
    return new UserSketch(sketch.copy());
  }

  /** The relative standard error of large estimates, including those of unions. */
  static double standardError(int log2Registers) {
    return ERROR_FACTOR / StrictMath.sqrt(1 << log2Registers);
  }

  void add(byte[] user) {
    sketch.update(user);
  }

  @Override
  public HllSketch sketch() {
    return sketch;
  }

  @Override
  public long users() {
    return Math.round(sketch.getEstimate());
  }

  /** Estimates the distinct users in the union of several sketches. */
  static long users(int log2Registers, List<? extends Users> sketches) {
    if (sketches.size() == 1) {
      return sketches.get(0).users();
    }
    HllUnion union = new HllUnion(log2Registers);
    sketches.forEach(each -> union.update(each.sketch()));
    // Unlike the default estimator, this one does not depend on the order of the sketches.
    return Math.round(union.getCompositeEstimate());
  }

  /** The approximate heap size. */
  long bytes() {
    return (long) OBJECT_BYTES + sketch.getUpdatableSerializationBytes();
  }

  ByteString toBytes() {
    return ByteString.copyFrom(sketch.toUpdatableByteArray());
  }

  /**
   * Reads the output of {@link #toBytes}.
   *
   * @throws IllegalArgumentException if the bytes are not a sketch
   */
  static UserSketch fromBytes(ByteString bytes) {
    try {
      return new UserSketch(HllSketch.heapify(bytes.toByteArray()));
    } catch (RuntimeException damaged) {
      throw new IllegalArgumentException("cannot decode a distinct-user sketch", damaged);
    }
  }
}
