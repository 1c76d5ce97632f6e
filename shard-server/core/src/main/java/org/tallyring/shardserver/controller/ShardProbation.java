package org.tallyring.shardserver.controller;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.failure.LinkFaults;

/**
 * Withholds ranges from a shard that has failed, until it has been sound for a period that grows
 * with its recent failures. A shard that comes and goes would otherwise cost a failover each time.
 * Not thread-safe.
 *
 * <p>Every shard follows the cluster views, so a new controller knows the same failures, and
 * nothing is stored.
 */
public final class ShardProbation {

  /** The period per recent failure. */
  public static final Duration STEP = Duration.ofSeconds(5);

  /** The longest period, in steps. */
  public static final int MAX_STEPS = 4;

  private static final long RECENT_NANOS = Duration.ofMinutes(5).toNanos();

  private static final class History {
    final Deque<Long> failedAt = new ArrayDeque<>();

    /** The process that last had ranges. */
    long incarnation;

    /** Whether it has ranges, and was not asked to hand them off. */
    boolean serves;

    /** Whether it has lost its ranges by a failure, and has had none since. */
    boolean waits;

    /** Whether it is this shard, and has lost its session, during which it saw no views. */
    boolean lostSession;

    /** Null while it is not live, or a peer reports it. */
    @Nullable Long soundSince;
  }

  private final long stepNanos;
  private final LongSupplier nanos;
  private final Predicate<String> isAway;
  private final Map<String, History> histories = new HashMap<>();

  private @Nullable AssignmentTarget assignment;
  private Set<String> owners = Set.of();

  /**
   * Starts without any failures.
   *
   * @param step normally {@link #STEP}; zero for no probation
   * @param isAway whether a shard is this one, and has lost contact with its peers. A controller
   *     that is away cannot see their reports, and would end its own probation
   */
  public ShardProbation(Duration step, LongSupplier nanos, Predicate<String> isAway) {
    stepNanos = step.toNanos();
    this.nanos = nanos;
    this.isAway = isAway;
  }

  /** Notes that this shard has lost its session. No view may ever show it as failed. */
  void sessionLost(String shardId) {
    History own = histories.get(shardId);
    if (own != null) {
      own.lostSession = true;
    }
  }

  /** Follows a view. Returns the live shards on probation, each with its number of failures. */
  SortedMap<String, Integer> follow(ClusterView view) {
    long now = nanos.getAsLong();
    followOwners(view);
    SortedMap<String, Integer> held = new TreeMap<>();
    histories.forEach((id, history) -> {
      Member member = view.members().get(id);
      history.failedAt.removeIf(at -> now - at > RECENT_NANOS);
      if (history.serves && (member == null || history.lostSession) && !owners.contains(id)) {
        history.lostSession = false;
        history.serves = false;
        history.waits = true;
        history.failedAt.add(now);
      }
      if (member == null) {
        history.soundSince = null;
      } else if (history.waits && isPending(history, member, view, now)) {
        held.put(id, Math.max(1, history.failedAt.size()));
      }
    });
    histories
        .entrySet()
        .removeIf(each ->
            !each.getValue().serves
                && each.getValue().failedAt.isEmpty()
                && !view.registered().containsKey(each.getKey()));
    return held.isEmpty() || canSpare(held.keySet(), view) ? held : new TreeMap<>();
  }

  private void followOwners(ClusterView view) {
    AssignmentTarget current = view.assignment().value();
    if (!current.equals(assignment)) {
      assignment = current;
      owners = Set.copyOf(current.getOwnersList());
    }
    Set<String> draining = view.draining();
    for (String id : owners) {
      Member member = view.members().get(id);
      if (member != null) {
        History history = histories.computeIfAbsent(id, absent -> new History());
        history.incarnation = member.getIncarnation();
        history.serves = !draining.contains(id);
        history.waits = false;
      }
    }
  }

  /** The first restart is free, because it usually follows the repair. */
  private boolean isPending(History history, Member member, ClusterView view, long now) {
    int failures = history.failedAt.size();
    int steps =
        member.getIncarnation() == history.incarnation ? Math.max(1, failures) : failures - 1;
    long period = Math.min(steps, MAX_STEPS) * stepNanos;
    if (period <= 0) {
      return false;
    }
    if (isAway.test(member.getId()) || isReported(member.getId(), view)) {
      history.soundSince = null;
      return true;
    }
    long since = history.soundSince == null ? now : history.soundSince;
    history.soundSince = since;
    return now - since < period;
  }

  /** The reports of a failed shard do not count, because it can stay failed for long. */
  private static boolean isReported(String shardId, ClusterView view) {
    return new LinkFaults(view)
        .about(shardId).stream().anyMatch(report -> view.members().containsKey(report.reporter()));
  }

  /** The other shards must be the majority, or they could lack the heap for all ranges. */
  private static boolean canSpare(Set<String> held, ClusterView view) {
    Set<String> draining = view.draining();
    List<String> outdated = view.outdated();
    return view.members().keySet().stream()
            .filter(id -> !held.contains(id) && !draining.contains(id) && !outdated.contains(id))
            .count()
        > held.size();
  }
}
