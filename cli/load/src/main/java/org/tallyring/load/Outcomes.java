package org.tallyring.load;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Collects the latencies and failures of a load's calls. Thread-safe. */
public final class Outcomes {

  /** Identifies the metric and key of a failed increment. */
  private record Failed(int metric, int rank) {}

  private final Latencies acknowledgements = new Latencies();
  private final Latencies reads = new Latencies();
  private final Latencies visibilities = new Latencies();
  private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
  private final Map<Failed, LongAdder> lost = new ConcurrentHashMap<>();
  private final Map<Failed, LongAdder> inDoubt = new ConcurrentHashMap<>();

  /** Latencies from an increment's scheduled time to its acknowledgement. */
  public Latencies acknowledgements() {
    return acknowledgements;
  }

  Latencies reads() {
    return reads;
  }

  /** Latencies from an acknowledgement until a ranking shows the increment. */
  Latencies visibilities() {
    return visibilities;
  }

  /** Counts a failed call. */
  public void failed(String reason) {
    errors.computeIfAbsent(reason, unseen -> new LongAdder()).increment();
  }

  /**
   * Counts an increment that failed after it was sent.
   *
   * @param doubtful whether it may still have counted
   */
  public void failed(String reason, int metric, int rank, boolean doubtful) {
    failed(reason);
    (doubtful ? inDoubt : lost)
        .computeIfAbsent(new Failed(metric, rank), unseen -> new LongAdder())
        .increment();
  }

  /** The number of a key's sent increments that definitely did not count. */
  long lost(int metric, int rank) {
    return sum(lost, metric, rank);
  }

  /** The number of a key's sent increments that are in doubt. */
  long inDoubt(int metric, int rank) {
    return sum(inDoubt, metric, rank);
  }

  private static long sum(Map<Failed, LongAdder> failures, int metric, int rank) {
    if (failures.isEmpty()) {
      return 0;
    }
    LongAdder sum = failures.get(new Failed(metric, rank));
    return sum == null ? 0 : sum.sum();
  }

  /** The number of failed calls of all kinds, sorted by reason. */
  public Map<String, Long> errors() {
    Map<String, Long> sums = new TreeMap<>();
    errors.forEach((reason, count) -> sums.put(reason, count.sum()));
    return sums;
  }

  void measure(Window window) {
    acknowledgements.measure(window);
    reads.measure(window);
    visibilities.measure(window);
  }
}
