package org.tallyring.shardserver.ownership.term;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;

/**
 * The events of one ownership term of a range. Thread-safe.
 *
 * <p>Watchers pull events at their own pace from the range's bounded buffer, so they cannot slow
 * the range or exhaust its memory.
 */
public interface EventSource {

  /** Returns the events that a watcher has not seen yet; null if the range is not serving. */
  CompletableFuture<@Nullable EventPage> events(EventQuery query);

  /** Runs a webhook's read on the range's loop; null if the range is not serving. */
  <T> CompletableFuture<@Nullable T> readAlerts(Function<EngineReads, T> reader);

  /**
   * Calls the listener after each entry with new events, and when the range stops serving. It runs
   * on the range's loop and must return quickly.
   *
   * @param hitRate the fraction of increments to sample as hits
   */
  void listen(Runnable listener, double hitRate);

  /** Removes a listener. One call may still be in flight. */
  void unlisten(Runnable listener);
}
