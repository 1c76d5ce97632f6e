package org.tallyring.shardserver.coordination;

import com.dynatrace.hash4j.hashing.Hashing;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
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
 * <p>Each shard is monitored by the next {@value #MONITORS} on a ring, which publish their
 * suspicions in their own registrations. A majority of its monitors must agree. A shard that is cut
 * off therefore cannot evict the others, and its suspicions end with its session.
 *
 * <p>With three or more zones, the monitors are in different ones. A lost zone thus leaves each of
 * its shards a majority, and a zone that is cut off has none. No choice achieves both with two
 * zones, which keep the id order.
 */
public final class Suspicions {

  private static final int MONITORS = 3;

  private final List<Member> ring;

  /** The number of zones among a shard's monitors. */
  private final int zones;

  private Suspicions(Collection<Member> byId) {
    ring = new ArrayList<>(byId);
    zones = ring.stream().map(Member::getZone).distinct().count() >= MONITORS ? MONITORS : 1;
    if (zones > 1) {
      // Ids often sort by zone. The first shard of each zone would then monitor all other zones.
      ring.sort(
          Comparator.comparingLong(member -> Hashing.xxh3_64().hashCharsToLong(member.getId())));
    }
  }

  /** The shards that a shard must monitor; none while it is not registered. */
  public static List<Member> monitoredBy(String shardId, SortedMap<String, Member> registered) {
    Suspicions all = new Suspicions(registered.values());
    return IntStream.range(0, all.ring.size())
        .filter(index ->
            all.monitors(index).stream().anyMatch(monitor -> monitor.getId().equals(shardId)))
        .mapToObj(all.ring::get)
        .toList();
  }

  /** The ids of the shards that count as failed. */
  static Set<String> confirmed(SortedMap<String, Member> registered) {
    Suspicions all = new Suspicions(registered.values());
    List<Member> ring = all.ring;

    Set<String> failed = new HashSet<>();
    for (int index = 0; index < ring.size(); index++) {
      long incarnation = ring.get(index).getIncarnation();
      List<Member> monitors = all.monitors(index);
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

  /** The next shard of each zone, and then the next shards of any zone. */
  private List<Member> monitors(int index) {
    List<Member> monitors = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (int i = 1; i < ring.size() && (i <= MONITORS || seen.size() < zones); i++) {
      Member next = ring.get((index + i) % ring.size());
      boolean isNewZone = seen.size() < zones && seen.add(next.getZone());
      monitors.add(isNewZone ? 0 : monitors.size(), next);
    }
    return monitors.subList(0, Math.min(MONITORS, monitors.size()));
  }
}
