package org.tallyring.shardserver.engine.range;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The rarely used namespaces that were loaded into a full heap. They are evicted before all others,
 * as in the 2Q policy. Otherwise a pass over many tenants would displace the busy ones, and each
 * would stay just long enough to reach the collector's old generation.
 */
final class Probation {

  /** Enough for the reads of one query to share a load. */
  private static final int SIZE = 4;

  private final Set<HeldNamespace> members = new LinkedHashSet<>();
  private int loads;

  /**
   * Notes a load. It is rare if LRU would not have retained the namespace since its last one.
   *
   * @param capacity the number of loaded namespaces
   */
  void loaded(HeldNamespace held, boolean isFull, int capacity) {
    loads++;
    if (isFull && (held.loadNumber == 0 || loads - held.loadNumber > capacity)) {
      members.add(held);
    }
    held.loadNumber = loads;
  }

  void remove(HeldNamespace held) {
    members.remove(held);
  }

  /** All but the latest. */
  List<HeldNamespace> due() {
    return members.size() <= SIZE
        ? List.of()
        : members.stream().limit((long) members.size() - SIZE).toList();
  }
}
