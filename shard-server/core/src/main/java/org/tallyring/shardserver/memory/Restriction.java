package org.tallyring.shardserver.memory;

/** The writes of a namespace that are rejected for lack of memory. Each includes the previous. */
public enum Restriction {
  NONE,
  /** Rows with a new key or a new combination of label values. */
  NEW_KEYS,
  /** Batches that grow the state without new keys: hits, sketches, request ids, source parts. */
  GROWTH,
  ALL_WRITES;

  /** The restriction of a namespace that uses a multiple of its {@code max_memory}. */
  public static Restriction ofQuota(double multiple) {
    if (multiple < 1.1) {
      return multiple < 1 ? NONE : NEW_KEYS;
    }
    return multiple < 2 ? GROWTH : ALL_WRITES;
  }

  /**
   * The restriction of a namespace on a shard that is over its budget. Each restriction starts with
   * the largest namespace, and reaches smaller ones as the reserve runs out. So the namespace that
   * grows is stopped while there is still room for smaller ones.
   *
   * @param size relative to the largest namespace
   * @param reserveLeft the unused fraction of the reserve
   */
  static Restriction ofShard(double size, double reserveLeft) {
    if (reserveLeft <= 0.25 * size) {
      return ALL_WRITES;
    }
    if (reserveLeft <= 0.75 * size) {
      return GROWTH;
    }
    return reserveLeft <= 2 * size ? NEW_KEYS : NONE;
  }
}
