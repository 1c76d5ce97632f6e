package org.tallyring.aggregator.fake;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/** A wall clock that the test advances manually. Thread-safe. */
public final class MovableClock implements InstantSource {

  private volatile Instant now;

  /** Starts at an ISO-8601 instant. */
  public MovableClock(String now) {
    this.now = Instant.parse(now);
  }

  public synchronized void advance(Duration time) {
    now = now.plus(time);
  }

  @Override
  public Instant instant() {
    return now;
  }
}
