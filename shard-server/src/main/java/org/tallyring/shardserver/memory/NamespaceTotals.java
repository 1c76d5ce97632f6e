package org.tallyring.shardserver.memory;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/** The heap of each namespace over the ranges that a process serves. Thread-safe. */
final class NamespaceTotals {

  record Total(long uid, String name, long bytes) {}

  private static final Total NONE = new Total(0, "not known yet", 0);

  private final Map<Long, Total> byUid = new HashMap<>();
  private final TreeSet<Total> bySize =
      new TreeSet<>(Comparator.comparingLong(Total::bytes).thenComparingLong(Total::uid));

  synchronized void add(long uid, String name, long bytes) {
    Total after = new Total(uid, name, bytes(uid) + bytes);
    Total before = byUid.remove(uid);
    if (before != null) {
      bySize.remove(before);
    }
    if (after.bytes > 0) {
      byUid.put(uid, after);
      bySize.add(after);
    }
  }

  synchronized long bytes(long uid) {
    return byUid.getOrDefault(uid, NONE).bytes;
  }

  synchronized Total largest() {
    return bySize.isEmpty() ? NONE : bySize.last();
  }
}
