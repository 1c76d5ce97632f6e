package org.tallyring.shardserver.engine.deduplication;

import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/** Sums heap sizes by namespace uid. */
final class NamespaceBytes {

  private final Map<Long, Long> byNamespace = new HashMap<>();
  private long total;

  /** Receives the uid of each sum that changes. */
  LongConsumer onChange = uid -> {};

  void add(long namespaceUid, long bytes) {
    total += bytes;
    onChange.accept(namespaceUid);
    if (byNamespace.merge(namespaceUid, bytes, Long::sum) == 0) {
      byNamespace.remove(namespaceUid);
    }
  }

  long of(long namespaceUid) {
    return byNamespace.getOrDefault(namespaceUid, 0L);
  }

  void forEachNamespace(LongConsumer visitor) {
    byNamespace.keySet().forEach(visitor::accept);
  }

  long total() {
    return total;
  }
}
