package org.tallyring.shardserver.disk;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides from the reports of bookies whether enough of them have room. Shards use it to reject
 * increments, and a full bookie to find out whether the others can do without it. Not thread-safe.
 *
 * <p>A bookie that does not respond keeps its last report, and counts as having room if it has
 * none. So a slow bookie never turns one full disk into a shortage.
 */
public final class BookieDisks {

  private static final DiskSpace NO_ROOM = new DiskSpace(0, 0);
  private static final DiskSpace UNKNOWN = new DiskSpace("", Long.MAX_VALUE, Long.MAX_VALUE, 0, 0);

  private final Map<String, DiskSpace> writable = new HashMap<>();
  private final Set<String> full = new TreeSet<>();
  private SnapshotRoom room = new SnapshotRoom();

  /** Sets the writable bookies, and the disks of those that have responded. */
  public void update(Set<String> bookies, Map<String, DiskSpace> reports) {
    writable.keySet().retainAll(bookies);
    for (String bookie : bookies) {
      writable.put(bookie, reports.getOrDefault(bookie, writable.getOrDefault(bookie, UNKNOWN)));
    }
    full.retainAll(bookies);
    writable.forEach((bookie, disk) -> {
      if (disk.isFull(full.remove(bookie))) {
        full.add(bookie);
      }
    });
  }

  /** The number of writable bookies that have more than their reserve free. */
  public int withRoom() {
    return writable.size() - full.size();
  }

  /** Whether any writable bookie is close to its reserve. */
  public boolean isAnyAlmostFull() {
    return writable.values().stream().anyMatch(DiskSpace::isAlmostFull);
  }

  public long largestReserve() {
    return writable.values().stream().mapToLong(DiskSpace::reserveBytes).max().orElse(0);
  }

  /**
   * Empty if enough bookies have room, or if they lack for another reason than a full disk.
   *
   * @param required the bookies that a write needs
   */
  public Optional<DiskShortage> shortage(int required, Set<String> readOnly) {
    Set<String> named = new TreeSet<>(full);
    readOnly.stream().filter(bookie -> !writable.containsKey(bookie)).forEach(named::add);
    if (withRoom() >= required || named.isEmpty()) {
      room = new SnapshotRoom();
      return Optional.empty();
    }
    DiskSpace limiting =
        writable.values().stream()
            .sorted(Comparator.comparingLong(disk -> disk.reserveBytes() - disk.freeBytes()))
            .skip(required - 1L)
            .findFirst()
            .orElse(NO_ROOM);
    return Optional.of(new DiskShortage(List.copyOf(named), limiting, room));
  }
}
