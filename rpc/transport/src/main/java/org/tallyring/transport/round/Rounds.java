package org.tallyring.transport.round;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Gathers concurrent calls that have the same key, and starts them as one round. A call leaves at
 * once if no round of its key is in flight. Otherwise it waits for the end of that round, so rounds
 * grow with the load. A call never joins a round that has left, and therefore sees every write that
 * was acknowledged before it began. Thread-safe.
 *
 * @param <K> what calls must have in common, such as their destination
 * @param <C> a call
 */
public final class Rounds<K, C> {
  /** The most calls in a round. If more are waiting, several rounds leave together. */
  public static final int MAX_CALLS = 128;

  /** The longest that a slow round, or a distant server, delays the next round. */
  static final Duration MAX_WAIT = Duration.ofMillis(20);

  private final Scheduler scheduler;
  private final BiFunction<K, List<C>, CompletableFuture<?>> start;

  /** The calls of the next round, for each key that has one in flight or about to leave. */
  private final Map<K, List<C>> waiting = new HashMap<>();

  /**
   * Creates empty queues.
   *
   * @param scheduler starts a round for which none had to wait. If that is an event loop, the calls
   *     that arrive in its present turn join the round
   * @param start starts a round, and completes when it has ended. It reports failures to the calls
   */
  public Rounds(Scheduler scheduler, BiFunction<K, List<C>, CompletableFuture<?>> start) {
    this.scheduler = scheduler;
    this.start = start;
  }

  /** Adds a call to the next round of its key. */
  public void add(K key, C call) {
    List<C> round;
    boolean idle;
    synchronized (this) {
      idle = !waiting.containsKey(key);
      round = waiting.computeIfAbsent(key, absent -> new ArrayList<>());
      round.add(call);
      if (round.size() > 1) {
        return;
      }
    }
    if (idle) {
      scheduler.execute(() -> leave(key, round));
    } else {
      scheduler.schedule(() -> leave(key, round), MAX_WAIT);
    }
  }

  @SuppressWarnings("ReferenceEquality") // The list identifies its round.
  private void leave(K key, List<C> round) {
    List<C> next = new ArrayList<>();
    synchronized (this) {
      if (waiting.get(key) != round) {
        return;
      }
      if (round.isEmpty()) {
        waiting.remove(key);
        return;
      }
      waiting.put(key, next);
    }
    CompletableFuture<?> ended =
        CompletableFuture.allOf(
            Lists.partition(round, MAX_CALLS).stream()
                .map(calls -> start.apply(key, calls))
                .toArray(CompletableFuture<?>[]::new));
    Runnable leaveNext = () -> leave(key, next);
    if (ended.isDone()) {
      // Otherwise other threads could keep this one in an endless recursion.
      scheduler.schedule(leaveNext, Duration.ZERO);
    } else {
      var _ = ended.whenComplete((done, failure) -> leaveNext.run());
    }
  }
}
