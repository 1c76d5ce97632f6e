package org.tallyring.shardserver.simulation;

import java.time.Duration;

/**
 * One direction of a connection. As with TCP, messages arrive in order, and a partition delays them
 * until it ends. So a request can take effect long after its caller has timed out.
 */
final class Link {
  private static final int MAX_LATENCY_NANOS = 2_000_000;

  private final Timeline timeline;
  private long cutUntil;
  private long lastArrival;

  Link(Timeline timeline) {
    this.timeline = timeline;
  }

  void cut(Duration time) {
    cutUntil = Math.max(cutUntil, timeline.nanos() + time.toNanos());
  }

  boolean isOpen() {
    return timeline.nanos() >= cutUntil;
  }

  void send(Runnable arrival) {
    synchronized (timeline) {
      long departure = Math.max(timeline.nanos(), cutUntil);
      lastArrival = Math.max(lastArrival, departure + timeline.delay(MAX_LATENCY_NANOS));
      timeline.at(lastArrival, arrival);
    }
  }
}
