package org.tallyring.load;

/** A clock that advances only when it is parked on or advanced explicitly. */
final class ManualClock implements Clock {

  private long now;

  ManualClock(long now) {
    this.now = now;
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public void parkUntil(long nanos) {
    now = Math.max(now, nanos);
  }

  void advance(long nanos) {
    now += nanos;
  }
}
