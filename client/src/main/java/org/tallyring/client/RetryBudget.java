package org.tallyring.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Limits the reads that a client retries after a server has shed them, as gRPC's retry throttling
 * does. A lasting overload then gets at most 10% more calls from retries. Thread-safe.
 */
final class RetryBudget {
  static final int MAX_RETRIES = 100;
  static final int SUCCESSES_PER_RETRY = 10;

  @GuardedBy("this")
  private int successes = MAX_RETRIES * SUCCESSES_PER_RETRY;

  synchronized void succeeded() {
    successes = Math.min(successes + 1, MAX_RETRIES * SUCCESSES_PER_RETRY);
  }

  /** Spends a retry, if there is one. */
  synchronized boolean tryRetry() {
    boolean allowed = successes >= SUCCESSES_PER_RETRY;
    successes -= allowed ? SUCCESSES_PER_RETRY : 0;
    return allowed;
  }
}
