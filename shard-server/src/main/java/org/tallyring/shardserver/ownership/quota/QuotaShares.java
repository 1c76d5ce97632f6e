package org.tallyring.shardserver.ownership.quota;

import java.util.Arrays;

/** How a limit is divided among shards that know what each of them is asked for. */
final class QuotaShares {

  /**
   * The part of a limit, as a divisor, that is divided alike in any case: where nothing came in the
   * last second something may come in the next.
   */
  private static final double ALIKE = 100;

  private QuotaShares() {}

  /**
   * The share of one shard: what it is asked for and a part of what nobody is, or, if all are asked
   * for more than the limit, as much of it as it has of that. The shares of all are the limit.
   *
   * @param own how much it is asked for
   * @param others how much each of the others is
   */
  static double of(double limit, long own, long... others) {
    double all = own + (double) Arrays.stream(others).sum();
    double alike = Math.max(limit / ALIKE, limit - all);
    return alike / (others.length + 1) + (all == 0 ? 0 : (limit - alike) * own / all);
  }
}
