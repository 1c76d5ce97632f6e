package org.tallyring.shardserver.journal.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.apache.bookkeeper.net.BookieId;

/**
 * Chooses bookies so that replicas are spread as evenly as possible over zones.
 *
 * <p>Each bookie is picked at random from the zones with the fewest replicas so far. While every
 * zone has candidates, zones differ by at most one replica; so with at least as many zones as
 * replicas, no two share a zone. Bookies without a zone form one zone, so without any zones the
 * choice is purely random.
 */
final class ZoneSpread {

  private final Function<BookieId, String> zones;

  /**
   * Creates a chooser.
   *
   * @param zones returns a bookie's zone, or an empty string if it has none
   */
  ZoneSpread(Function<BookieId, String> zones) {
    this.zones = zones;
  }

  /**
   * Chooses {@code count} bookies, or fewer if the candidates run out.
   *
   * @param existing bookies that already have a replica; never chosen
   */
  List<BookieId> choose(
      Collection<BookieId> candidates, Collection<BookieId> existing, int count, Random random) {
    Map<String, Integer> replicasByZone = new HashMap<>();
    existing.forEach(bookie -> replicasByZone.merge(zones.apply(bookie), 1, Integer::sum));
    List<BookieId> remaining = new ArrayList<>(candidates);
    remaining.removeAll(existing);
    Collections.shuffle(remaining, random);
    List<BookieId> chosen = new ArrayList<>(count);
    while (chosen.size() < count && !remaining.isEmpty()) {
      BookieId next = remaining.get(0);
      for (BookieId other : remaining) {
        if (replicasInZoneOf(replicasByZone, other) < replicasInZoneOf(replicasByZone, next)) {
          next = other;
        }
      }
      remaining.remove(next);
      chosen.add(next);
      replicasByZone.merge(zones.apply(next), 1, Integer::sum);
    }
    return chosen;
  }

  private int replicasInZoneOf(Map<String, Integer> replicasByZone, BookieId bookie) {
    return replicasByZone.getOrDefault(zones.apply(bookie), 0);
  }

  /**
   * Whether an ensemble spans as many zones as possible, with as few replicas in one as possible.
   *
   * @param known all available bookies
   */
  boolean isSpread(Collection<BookieId> ensemble, Collection<BookieId> known) {
    Collection<Integer> used = sizesOfZones(ensemble);
    Collection<Integer> available = sizesOfZones(known);
    int fewer = used.stream().reduce(0, Math::max) - 1;
    return used.size() >= Math.min(ensemble.size(), available.size())
        && available.stream().mapToInt(size -> Math.min(size, fewer)).sum() < ensemble.size();
  }

  private Collection<Integer> sizesOfZones(Collection<BookieId> bookies) {
    Map<String, Integer> sizes = new HashMap<>();
    bookies.forEach(bookie -> sizes.merge(zones.apply(bookie), 1, Integer::sum));
    return sizes.values();
  }
}
