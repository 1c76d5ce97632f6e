package org.tallyring.shardserver.failure;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.Member;

/**
 * Finds the peers that have lost ZooKeeper while this shard has not. Their writes stall as soon as
 * a journal needs a new ledger, and their sessions expire only seconds later. Pure and thread-safe.
 */
final class CoordinationLosses {

  /** Longer than a move to another ZooKeeper server. */
  private static final int CHECKS_UNTIL_LOST = 12;

  /** After an outage of ZooKeeper itself, the shards reconnect seconds apart. */
  private static final int CHECKS_UNTIL_STEADY = 40;

  /** The checks since each peer has reported its loss, by incarnation. */
  private final Map<Long, Integer> checks = new HashMap<>();

  /** Positive after this shard has lost ZooKeeper too. */
  private int checksUntilSteady;

  synchronized void responded(long incarnation, boolean lacksCoordination) {
    if (lacksCoordination) {
      checks.putIfAbsent(incarnation, 0);
    } else {
      checks.remove(incarnation);
    }
  }

  /**
   * Runs one periodic check, and returns the incarnations that should count as failed.
   *
   * @param coordinated whether ZooKeeper responds to this shard
   */
  synchronized Set<Long> check(List<Member> monitored, boolean coordinated) {
    checks.keySet().retainAll(monitored.stream().map(Member::getIncarnation).toList());
    checksUntilSteady = coordinated ? Math.max(0, checksUntilSteady - 1) : CHECKS_UNTIL_STEADY;
    checks.replaceAll(
        (peer, count) -> checksUntilSteady > 0 ? 0 : Math.min(count + 1, CHECKS_UNTIL_LOST));
    return checks.entrySet().stream()
        .filter(peer -> peer.getValue() >= CHECKS_UNTIL_LOST)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
