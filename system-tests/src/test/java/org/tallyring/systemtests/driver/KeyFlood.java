package org.tallyring.systemtests.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Counts;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;

/**
 * Floods a cluster with new keys, including ones that were rejected before, while it keeps
 * incrementing a set of known keys. Tracks the outcomes, so that counts can be verified.
 */
public final class KeyFlood implements AutoCloseable {

  /** The number of keys created up front. One is incremented per 20 new keys. */
  private static final int KNOWN = 1_000;

  private static final int NEW_FOR_EACH_KNOWN = 20;

  private static final int MAX_IN_FLIGHT = 20_000;

  /** The count of every 997th new key is verified. */
  private static final int SAMPLE_EVERY = 997;

  private static final int PRINT_EVERY = 500_000;
  private static final String METRIC = "clicks";

  private final TallyringClient client;
  private final String padding;
  private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
  private final Map<String, AtomicLong> outcomes = new ConcurrentHashMap<>();
  private final long[] counted = new long[KNOWN];
  private final Map<String, AtomicLong> samples = new HashMap<>();
  private long sent;

  /**
   * Connects to a server.
   *
   * @param server {@code host:port}
   * @param keyBytes the length of new keys
   */
  public KeyFlood(String server, int keyBytes) {
    client =
        TallyringClient.builder()
            .servers(server)
            .namespace("default")
            .deadline(Duration.ofMinutes(5))
            .build();
    padding = "x".repeat(Math.max(0, keyBytes - 12));
  }

  /** Increments every known key once. */
  public void begin() {
    for (int known = 0; known < KNOWN; known++) {
      count(known);
    }
    settle();
  }

  /**
   * Sends each new key once, and waits for all responses. On a later call, accepted keys count
   * again, and rejected keys may be accepted or rejected.
   *
   * @param keys the number of new keys
   * @param endNanos the deadline, on the {@link System#nanoTime} clock
   * @return whether all keys were sent before the deadline
   */
  public boolean send(long keys, long endNanos) {
    for (long key = 0; key < keys; key++) {
      if ((key & 1023) == 0 && System.nanoTime() - endNanos > 0) {
        settle();
        return false;
      }
      if (key % PRINT_EVERY == 0) {
        Figures.print("%d increments sent: %s", sent, outcomes());
      }
      String name = "new-" + HexFormat.of().toHexDigits(key, 8) + padding;
      record(name, "new", key % SAMPLE_EVERY == 0 ? sample(name) : null);
      if (key % NEW_FOR_EACH_KNOWN == 0) {
        count((int) (key / NEW_FOR_EACH_KNOWN % KNOWN));
      }
    }
    settle();
    return true;
  }

  private void count(int known) {
    counted[known]++;
    record("known-" + known, "known", null);
  }

  private AtomicLong sample(String key) {
    return samples.computeIfAbsent(key, name -> new AtomicLong());
  }

  /**
   * Sends one increment.
   *
   * @param applied if not null, incremented when the increment is applied
   */
  private void record(String key, String kind, @Nullable AtomicLong applied) {
    inFlight.acquireUninterruptibly();
    sent++;
    client
        .recordAsync(Increment.of(METRIC, key))
        .whenComplete(
            (result, failure) -> {
              if (failure == null && applied != null) {
                applied.incrementAndGet();
              }
              outcomes
                  .computeIfAbsent(kind + " " + outcome(failure), name -> new AtomicLong())
                  .incrementAndGet();
              inFlight.release();
            });
  }

  private static String outcome(Throwable failure) {
    if (failure == null) {
      return "applied";
    }
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    TallyringException error =
        failure instanceof TallyringException direct
            ? direct
            : cause instanceof TallyringException wrapped ? wrapped : null;
    return error == null ? failure.toString() : error.reason().name().replace("ERROR_REASON_", "");
  }

  /** Waits for all increments in flight. */
  public void settle() {
    inFlight.acquireUninterruptibly(MAX_IN_FLIGHT);
    inFlight.release(MAX_IN_FLIGHT);
  }

  /** The number of increments by kind of key and outcome. */
  public Map<String, Long> outcomes() {
    Map<String, Long> totals = new TreeMap<>();
    outcomes.forEach((name, count) -> totals.put(name, count.get()));
    return totals;
  }

  public long sent() {
    return sent;
  }

  /** Checks that known keys match what was sent, and sampled new keys what was acknowledged. */
  public void assertCountsExactly() {
    Map<String, Long> expected = new HashMap<>();
    for (int known = 0; known < KNOWN; known++) {
      expected.put("known-" + known, counted[known]);
    }
    samples.forEach((key, applied) -> expected.put(key, applied.get()));
    List<String> keys = List.copyOf(expected.keySet());
    for (int from = 0; from < keys.size(); from += KNOWN) {
      List<String> page = keys.subList(from, Math.min(keys.size(), from + KNOWN));
      Counts counts = client.count(METRIC, page, WindowSelection.allTime());
      for (String key : page) {
        assertThat(counts.byKey().get(key)).as(key).isEqualTo(expected.get(key));
      }
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
