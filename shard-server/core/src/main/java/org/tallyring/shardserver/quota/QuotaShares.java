package org.tallyring.shardserver.quota;

/** Divides a limit among shards by their demand. */
final class QuotaShares {

  /**
   * The divisor for the part of a limit that is always divided equally, because a shard that was
   * idle in the last second may get traffic in the next.
   */
  private static final double EQUAL_SHARE_DIVISOR = 100;

  private QuotaShares() {}

  /**
   * Returns one shard's share: its demand plus an equal part of the spare capacity or, if total
   * demand exceeds the limit, a proportional part. The shares sum to the limit.
   *
   * @param own this shard's demand
   * @param others the demand of all other shards together
   */
  static double of(double limit, long own, long others, int shards) {
    double all = own + (double) others;
    double equalPart = Math.max(limit / EQUAL_SHARE_DIVISOR, limit - all);
    return equalPart / shards + (all == 0 ? 0 : (limit - equalPart) * own / all);
  }
}
