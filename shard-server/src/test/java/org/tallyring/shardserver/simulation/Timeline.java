package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The virtual time, the pending events and the only source of randomness of one simulation.
 *
 * <p>A simulation has one thread. Contract tests call the doubles from several, so this object's
 * lock guards the queues of events, threads and links. No event runs under it.
 */
final class Timeline {
  /** A minute before midnight, so that windows close during a run. */
  static final long START_MILLIS = Instant.parse("2025-01-31T23:59:00Z").toEpochMilli();

  private record Event(long at, long order, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  final Random random;
  final Trace trace = new Trace(this::nanos);

  /** By process name, how far its wall clock is ahead. An entry stays once a clock has stepped. */
  final Map<String, Long> clockErrors = new HashMap<>();

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private volatile long now;
  private long scheduled;
  private double stallProbability;

  Timeline(long seed) {
    // Consecutive seeds would give Random similar first values.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  long nanos() {
    return now;
  }

  /** The true wall-clock time. */
  long millis() {
    return START_MILLIS + now / 1_000_000;
  }

  /** Sets how often a message or a task is delayed by up to 900 ms, which outlasts a read lease. */
  void setStallProbability(double probability) {
    stallProbability = probability;
  }

  /** A random delay in nanoseconds: below the bound, unless it is a stall. */
  long delay(int boundNanos) {
    return random.nextInt(random.nextFloat() < stallProbability ? 900_000_000 : boundNanos);
  }

  Duration upTo(Duration bound) {
    return Duration.ofNanos((long) (random.nextDouble() * bound.toNanos()));
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  synchronized void at(long nanos, Runnable action) {
    events.add(new Event(Math.max(now, nanos), scheduled++, action));
  }

  void after(Duration delay, Runnable action) {
    at(now + delay.toNanos(), action);
  }

  /** Runs the next event; false if there is none up to the given time. */
  boolean step(long until) {
    Event next;
    synchronized (this) {
      next = events.peek();
      if (next == null || next.at > until) {
        return false;
      }
      now = events.remove().at;
    }
    trace.mix(next.at);
    next.action.run();
    trace.throwIfViolated();
    return true;
  }

  void runFor(Duration time) {
    long until = now + time.toNanos();
    while (step(until)) {}
    now = until;
  }

  /** Runs until a condition holds, and returns how long that took. Fails after the bound. */
  Duration runUntil(BooleanSupplier condition, Duration bound, Supplier<String> otherwise) {
    long start = now;
    while (!condition.getAsBoolean()) {
      if (now - start >= bound.toNanos()) {
        throw new AssertionError("after " + bound.toSeconds() + " s, " + otherwise.get());
      }
      runFor(ofMillis(50));
    }
    return Duration.ofNanos(now - start);
  }
}
