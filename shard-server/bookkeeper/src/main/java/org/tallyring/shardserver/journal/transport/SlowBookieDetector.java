package org.tallyring.shardserver.journal.transport;

import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.bookkeeper.net.BookieId;

/**
 * Decides which bookies are suspect, and when a ledger may stop waiting for one. Thread-safe.
 *
 * <p>A stall is measured in periodic checks, so a pause of this process counts as one check. The
 * threshold follows the longest recent stall that ended with a response, so it rises on a starved
 * machine and after a false suspicion.
 */
final class SlowBookieDetector {

  static final long CHECK_MILLIS = 25;
  static final int MIN_CHECKS = 8;
  static final int MAX_CHECKS = 80;

  /** A stall raises the threshold for one to two of these windows. */
  static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long a response proves that its sender is reachable, at the lowest threshold. */
  static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(4 * CHECK_MILLIS);

  /** A bookie with a stalled disk responds to probes, so they do not end a suspicion sooner. */
  static final long QUARANTINE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A shorter suspicion moves no idle ledgers. */
  static final long EVACUATION_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A shorter suspicion is normal while a process warms up. */
  static final long WARNING_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A suspect that has ignored a probe this long is unreachable, and not only slow to write. */
  static final long UNREACHABLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long a response to a probe shows that this process can reach a bookie. */
  static final long REACHED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final LongSupplier nanoTime;
  private final Map<BookieId, Integer> stalledChecks = new HashMap<>();
  private final Map<BookieId, Long> suspectSince = new HashMap<>();
  private final Map<BookieId, Long> probedAt = new HashMap<>();
  private final Map<BookieId, Long> unansweredProbeSince = new HashMap<>();
  private final Set<BookieId> withWriteResult = new HashSet<>();
  private long zooKeeperProbedAt;
  private long windowStart;
  private int longestStall;
  private int previousLongestStall;

  SlowBookieDetector(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    windowStart = nanoTime.getAsLong();
    zooKeeperProbedAt = windowStart - WINDOW_NANOS;
  }

  /**
   * Runs one periodic check.
   *
   * @param awaited the bookies with writes in flight
   */
  synchronized void check(Set<BookieId> awaited) {
    int threshold = threshold();
    for (BookieId bookie : awaited) {
      if (stalledChecks.merge(bookie, 1, Integer::sum) >= threshold) {
        suspectSince.putIfAbsent(bookie, nanoTime.getAsLong());
      }
    }
  }

  /** The number of checks without a response after which a bookie is suspect. */
  private int threshold() {
    advanceWindow();
    int longest = Math.max(longestStall, previousLongestStall);
    return Math.min(MAX_CHECKS, Math.max(MIN_CHECKS, 2 * longest));
  }

  private void advanceWindow() {
    long elapsed = nanoTime.getAsLong() - windowStart;
    if (elapsed >= WINDOW_NANOS) {
      previousLongestStall = elapsed < 2 * WINDOW_NANOS ? longestStall : 0;
      longestStall = 0;
      windowStart += elapsed - elapsed % WINDOW_NANOS;
    }
  }

  /** Records a response to a write, even to an abandoned one. */
  synchronized void responded(BookieId bookie) {
    withWriteResult.add(bookie);
    suspectSince.remove(bookie);
    unansweredProbeSince.remove(bookie);
    Integer stall = stalledChecks.remove(bookie);
    if (stall != null) {
      advanceWindow();
      longestStall = Math.max(longestStall, stall);
    }
  }

  /** Records a write or a probe that timed out or had no connection. */
  synchronized void unreachable(BookieId bookie) {
    withWriteResult.add(bookie);
    stalledChecks.remove(bookie);
    suspectSince.putIfAbsent(bookie, nanoTime.getAsLong());
  }

  /** Records that a probe was sent. */
  synchronized void probing(BookieId bookie) {
    unansweredProbeSince.putIfAbsent(bookie, nanoTime.getAsLong());
  }

  /** Records a response to a probe. */
  synchronized void probed(BookieId bookie) {
    unansweredProbeSince.remove(bookie);
    probedAt.put(bookie, nanoTime.getAsLong());
    if (isSuspectFor(bookie, QUARANTINE_NANOS)) {
      suspectSince.remove(bookie);
      stalledChecks.remove(bookie);
    }
  }

  /** Records a response from ZooKeeper. */
  synchronized void zooKeeperProbed() {
    zooKeeperProbedAt = nanoTime.getAsLong();
  }

  synchronized boolean isSuspect(BookieId bookie) {
    return suspectSince.containsKey(bookie);
  }

  /**
   * Whether a bookie is suspect, or late with a probe. That is enough evidence to prefer other
   * bookies, but not to change the ensemble of an open ledger.
   */
  synchronized boolean shouldAvoid(BookieId bookie) {
    Long since = unansweredProbeSince.get(bookie);
    return isSuspect(bookie)
        || (since != null
            && nanoTime.getAsLong() - since
                >= TimeUnit.MILLISECONDS.toNanos(threshold() * CHECK_MILLIS));
  }

  synchronized Set<BookieId> suspects() {
    return Set.copyOf(suspectSince.keySet());
  }

  /**
   * The suspects that an operator should know about. A first write includes connecting, so it
   * counts only if it fails.
   */
  synchronized Set<BookieId> lastingSuspects() {
    return Set.copyOf(
        Sets.filter(withWriteResult, bookie -> isSuspectFor(bookie, WARNING_DELAY_NANOS)));
  }

  /** Whether there are enough writable bookies, but too many of them are unreachable. */
  synchronized boolean isCutOff(Set<BookieId> writable, int required) {
    return writable.size() >= required
        && writable.stream().filter(bookie -> !isUnreachable(bookie)).count() < required;
  }

  private boolean isUnreachable(BookieId bookie) {
    Long since = unansweredProbeSince.get(bookie);
    return since != null && isSuspect(bookie) && nanoTime.getAsLong() - since >= UNREACHABLE_NANOS;
  }

  /** Whether enough bookies for a write have just responded to probes. */
  synchronized boolean hasReached(Set<BookieId> writable, int required) {
    long now = nanoTime.getAsLong();
    return probedAt.entrySet().stream()
            .filter(at -> writable.contains(at.getKey()) && now - at.getValue() < REACHED_NANOS)
            .count()
        >= required;
  }

  /** Drops the state of the bookies that can get no new replicas anyway. */
  synchronized void retain(Set<BookieId> writable) {
    stalledChecks.keySet().retainAll(writable);
    suspectSince.keySet().retainAll(writable);
    probedAt.keySet().retainAll(writable);
    unansweredProbeSince.keySet().retainAll(writable);
    withWriteResult.retainAll(writable);
  }

  /**
   * Whether replacing a bookie is better than waiting for it. An ensemble change fails the ledger
   * if there is no spare, blocks it until ZooKeeper responds, and gains nothing if another member
   * has stalled too.
   */
  synchronized boolean shouldReplace(
      BookieId bookie, List<BookieId> ensemble, Set<BookieId> writable) {
    return isSuspect(bookie)
        && ensemble.contains(bookie)
        && isFresh(zooKeeperProbedAt)
        && ensemble.stream().allMatch(member -> member.equals(bookie) || isResponsive(member))
        && writable.stream().anyMatch(spare -> !ensemble.contains(spare) && isReady(spare));
  }

  /**
   * As {@link #shouldReplace}, for the last entries that a recovery writes again. It changes the
   * ensemble in memory, and records that when it closes the ledger.
   */
  synchronized boolean shouldReplaceInRecovery(
      BookieId bookie, List<BookieId> ensemble, Set<BookieId> writable) {
    return ensemble.stream().filter(this::shouldAvoid).toList().equals(List.of(bookie))
        && hasSpareFor(bookie, ensemble, writable);
  }

  /** Whether a spare is left for a failed member, after the failed ones before it got theirs. */
  synchronized boolean hasSpareFor(
      BookieId bookie, List<BookieId> ensemble, Set<BookieId> writable) {
    long taken =
        ensemble.stream()
            .takeWhile(member -> !member.equals(bookie))
            .filter(member -> shouldAvoid(member) || !writable.contains(member))
            .count();
    return writable.stream()
            .filter(spare -> !ensemble.contains(spare) && !shouldAvoid(spare))
            .count()
        > taken;
  }

  /**
   * Whether to send no entry to a bookie that cannot be replaced and is not needed. The entries for
   * a bookie that has stopped reading would otherwise fill this process's memory.
   */
  synchronized boolean shouldSkip(
      BookieId bookie, List<BookieId> ensemble, int acks, Set<BookieId> writable) {
    return isSuspectFor(bookie, UNREACHABLE_NANOS)
        && ensemble.stream().filter(member -> !isSuspect(member)).count() >= acks
        && !hasSpareFor(bookie, ensemble, writable);
  }

  /** Whether an ensemble has a suspect or unwritable member, and enough other bookies exist. */
  synchronized boolean shouldEvacuate(List<BookieId> ensemble, Set<BookieId> writable) {
    boolean affected =
        !writable.containsAll(ensemble)
            || ensemble.stream().anyMatch(member -> isSuspectFor(member, EVACUATION_DELAY_NANOS));
    return affected
        && writable.stream().filter(bookie -> !isSuspect(bookie)).count() >= ensemble.size();
  }

  private boolean isSuspectFor(BookieId bookie, long nanos) {
    Long since = suspectSince.get(bookie);
    return since != null && nanoTime.getAsLong() - since >= nanos;
  }

  private boolean isResponsive(BookieId bookie) {
    return !isSuspect(bookie) && stalledChecks.getOrDefault(bookie, 0) < threshold() / 2;
  }

  private boolean isReady(BookieId spare) {
    Long at = probedAt.get(spare);
    return at != null && isFresh(at) && isResponsive(spare);
  }

  private boolean isFresh(long nanos) {
    return nanoTime.getAsLong() - nanos < FRESH_NANOS * threshold() / MIN_CHECKS;
  }
}
