package org.tallyring.shardserver.memory;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.tallyring.shardserver.engine.NamespaceSize;

/** The heap of each namespace over the ranges that a process serves. Thread-safe. */
final class NamespaceTotals {

  record Total(long uid, String name, long bytes, long evictable) {}

  private static final Total NONE = new Total(0, "not known yet", 0, 0);

  private final Map<Long, Total> byUid = new HashMap<>();
  private final TreeSet<Total> bySize =
      new TreeSet<>(Comparator.comparingLong(Total::bytes).thenComparingLong(Total::uid));

  private long evictable;

  /** Replaces one range's part of a namespace. */
  synchronized void replace(long uid, NamespaceSize old, NamespaceSize size) {
    long added = size.evictableBytes() - old.evictableBytes();
    evictable += added;
    Total after =
        new Total(
            uid,
            size.name().isEmpty() ? old.name() : size.name(),
            bytes(uid) + size.bytes() - old.bytes(),
            byUid.getOrDefault(uid, NONE).evictable + added);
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

  /** The heap that evicting all other namespaces would free. */
  synchronized long evictableExcept(long uid) {
    return evictable - byUid.getOrDefault(uid, NONE).evictable;
  }

  synchronized Total largest() {
    return bySize.isEmpty() ? NONE : bySize.last();
  }
}
