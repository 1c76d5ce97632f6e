package org.tallyring.shardserver.coordination;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.Member;

/**
 * Derives from the registrations which shards count as failed although their sessions are alive.
 * Pure, so that all shards reach the same verdict from the same view.
 *
 * <p>Each shard is monitored by the next {@value #MONITORS} in id order, which publish their
 * suspicions in their own registrations. A majority of its monitors must agree. A shard that is cut
 * off therefore cannot evict the others, and its suspicions end with its session.
 */
public final class Suspicions {

  private static final int MONITORS = 3;

  private Suspicions() {}

  /** The shards that a shard must monitor; none while it is not registered. */
  public static List<Member> monitoredBy(String shardId, SortedMap<String, Member> registered) {
    List<Member> ring = List.copyOf(registered.values());
    int index = List.copyOf(registered.keySet()).indexOf(shardId);
    return index < 0 ? List.of() : neighbours(ring, index, -1);
  }

  /** Whether there are shards, and all of them use read leases. */
  static boolean allUseReadLeases(Collection<Member> registered) {
    return !registered.isEmpty() && registered.stream().allMatch(Member::getUsesReadLeases);
  }

  /** The ids of the shards that count as failed. */
  static Set<String> confirmed(SortedMap<String, Member> registered) {
    List<Member> ring = List.copyOf(registered.values());
    if (!allUseReadLeases(ring)) {
      return Set.of();
    }
    Set<String> failed = new HashSet<>();
    for (int index = 0; index < ring.size(); index++) {
      long incarnation = ring.get(index).getIncarnation();
      List<Member> monitors = neighbours(ring, index, 1);
      long votes =
          monitors.stream()
              .filter(monitor -> monitor.getSuspectedIncarnationsList().contains(incarnation))
              .count();
      if (2 * votes > monitors.size()) {
        failed.add(ring.get(index).getId());
      }
    }
    // If most shards seem to have failed, the network or the machine has. Moving ranges would not
    // help.
    return 2 * failed.size() > ring.size() ? Set.of() : failed;
  }

  private static List<Member> neighbours(List<Member> ring, int index, int direction) {
    return IntStream.rangeClosed(1, Math.min(MONITORS, ring.size() - 1))
        .mapToObj(distance -> ring.get(Math.floorMod(index + direction * distance, ring.size())))
        .toList();
  }
}
