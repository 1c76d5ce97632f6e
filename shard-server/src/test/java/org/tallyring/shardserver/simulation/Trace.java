package org.tallyring.shardserver.simulation;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The record of a simulation: a digest of its events, counters, and the first violation. */
final class Trace {
  static final boolean PRINTED = Boolean.getBoolean("tally.trace");

  private final LongSupplier nanos;
  private final Map<String, Long> counts = new ConcurrentHashMap<>();
  private long digest;
  private @Nullable AssertionError violation;

  Trace(LongSupplier nanos) {
    this.nanos = nanos;
  }

  void mix(long value) {
    digest = Long.rotateLeft(digest ^ value, 23) * 0x9E3779B97F4A7C15L;
  }

  /** Covers the time of every event, and every note. */
  long digest() {
    return digest;
  }

  /** Records an event. The arguments must have the same hash code in every JVM. */
  @FormatMethod
  void note(String format, Object... arguments) {
    mix(format.hashCode() + 31L * Arrays.hashCode(arguments));
    if (PRINTED) {
      print(String.format(format, arguments));
    }
  }

  void print(String line) {
    System.out.printf(Locale.ROOT, "%10.4f %s%n", nanos.getAsLong() / 1e9, line);
  }

  void count(String name) {
    counts.merge(name, 1L, Long::sum);
  }

  /** Returns the counters, and resets them. */
  Map<String, Long> takeCounts() {
    Map<String, Long> taken = new TreeMap<>(counts);
    counts.clear();
    return taken;
  }

  /** Ends the run after the current event. A future would swallow an exception. */
  void violation(String message, @Nullable Throwable cause) {
    if (violation == null) {
      violation = new AssertionError(message, cause);
    }
  }

  @FormatMethod
  void require(boolean invariant, String format, Object... arguments) {
    if (!invariant) {
      violation(String.format(format, arguments), null);
    }
  }

  /** Reports the failure of a future as a violation. */
  void observe(CompletableFuture<?> future) {
    var _ =
        future.whenComplete((result, failure) -> {
          if (failure != null) {
            violation("unexpected " + failure, failure);
          }
        });
  }

  void throwIfViolated() {
    if (violation != null) {
      throw violation;
    }
  }
}
