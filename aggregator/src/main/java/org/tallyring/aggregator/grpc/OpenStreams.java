package org.tallyring.aggregator.grpc;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks long-lived streams, so that a shutdown can end them. Thread-safe. */
public final class OpenStreams {
  private final Set<Runnable> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean ended;

  /**
   * Adds a stream, or ends it at once after {@link #endAll}.
   *
   * @param end ends the stream; must be idempotent and must not block
   * @return removes the stream; run it when the stream is over
   */
  public Runnable add(Runnable end) {
    streams.add(end);
    if (ended) {
      end.run();
    }
    return () -> streams.remove(end);
  }

  /** Ends all streams, and each one that is added later. */
  public void endAll() {
    ended = true;
    streams.forEach(Runnable::run);
  }
}
