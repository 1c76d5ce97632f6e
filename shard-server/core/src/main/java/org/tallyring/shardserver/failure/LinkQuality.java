package org.tallyring.shardserver.failure;

import java.time.Duration;

/**
 * Scores how often the heartbeats to one peer are late, to find a link that loses packets or comes
 * and goes without ever timing out. Pure, and not thread-safe.
 *
 * <p>Each check that finds a heartbeat overdue adds a point, and the score decays. So a pause of
 * this process adds at most one point, and a constant latency adds none.
 */
final class LinkQuality {

  /** A link with this score is unreliable. */
  static final double UNRELIABLE = 8;

  /** An unreliable link is sound again below this score. */
  static final double RECOVERED = 4;

  /** Bounds the time until a repaired link is sound. */
  private static final double MAX_SCORE = 12;

  /** Below {@link #UNRELIABLE}, because a single outage is no pattern. */
  private static final int MAX_POINTS_PER_OUTAGE = 6;

  /** Applied per check, for a half-life of 7 s at the default failure timeout. */
  private static final double DECAY = 0.985;

  /** How much the usual round trip may grow per response. */
  private static final double ROUND_TRIP_GROWTH = 1.05;

  private static final long MIN_ROUND_TRIP_NANOS = Duration.ofMillis(1).toNanos();

  private final long toleranceNanos;

  /** The shortest recent round trip. */
  private double roundTripNanos = Double.POSITIVE_INFINITY;

  private double score;
  private int pointsOfOutage;

  /** Creates the score of a link that is checked at this interval. */
  LinkQuality(Duration interval) {
    toleranceNanos = interval.toNanos() * 4 / 5;
  }

  void responded(long elapsedNanos) {
    roundTripNanos =
        Math.max(
            (double) MIN_ROUND_TRIP_NANOS,
            Math.min((double) elapsedNanos, roundTripNanos * ROUND_TRIP_GROWTH));
    pointsOfOutage = 0;
  }

  /**
   * Runs one periodic check.
   *
   * @param awaitedNanos the age of the heartbeat in flight; 0 if there is none
   */
  void check(long awaitedNanos) {
    score *= DECAY;
    if (awaitedNanos > 2 * roundTripNanos + toleranceNanos
        && pointsOfOutage < MAX_POINTS_PER_OUTAGE) {
      pointsOfOutage++;
      score = Math.min(MAX_SCORE, score + 1);
    }
  }

  double score() {
    return score;
  }
}
