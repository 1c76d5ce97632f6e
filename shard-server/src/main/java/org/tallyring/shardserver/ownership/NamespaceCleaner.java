package org.tallyring.shardserver.ownership;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * Drops deleted namespaces from this shard's ranges.
 *
 * <p>A range misses deletions while it is not served, so it is also checked when it starts serving.
 *
 * <p>A namespace that vanishes from a view is first looked up in the store, bypassing caches: a
 * view can be incomplete during a reconnect, and trusting it here would destroy data. A recreated
 * namespace has a new uid.
 */
final class NamespaceCleaner {

  private static final Logger log = LoggerFactory.getLogger(NamespaceCleaner.class);

  private final NamespaceStore store;
  private final Supplier<Collection<OwnedRange>> held;
  private Map<Long, String> known = new HashMap<>();

  NamespaceCleaner(NamespaceStore store, Supplier<Collection<OwnedRange>> held) {
    this.store = store;
    this.held = held;
  }

  synchronized void compare(ClusterView view) {
    Map<Long, String> present = new HashMap<>();
    for (NamespaceDefinition namespace : view.namespaces().values()) {
      present.put(namespace.getUid(), namespace.getName());
    }
    Map<Long, String> before = known;
    known = present;
    before.forEach(
        (uid, name) -> {
          if (!present.containsKey(uid)) {
            dropIfDeleted(uid, name, held);
          }
        });
  }

  /** Drops the namespaces that were deleted while the range was not served. */
  void compare(OwnedRange range, ClusterView view) {
    range
        .namespaces()
        .thenAccept(
            names -> {
              if (names != null) {
                view.namespaces().values().forEach(present -> names.remove(present.getUid()));
                names.forEach((uid, name) -> dropIfDeleted(uid, name, () -> List.of(range)));
              }
            });
  }

  private void dropIfDeleted(long uid, String name, Supplier<Collection<OwnedRange>> ranges) {
    store
        .read(name)
        .whenComplete(
            (stored, failure) -> {
              if (failure != null) {
                log.warn(
                    "namespace {}: cannot check whether it was deleted;"
                        + " retrying at the next cluster change",
                    name,
                    failure);
                recheckLater(uid, name);
              } else if (stored.version() == Versioned.ABSENT || stored.value().getUid() != uid) {
                log.info("namespace {} ({}): deleted; dropping its counts", name, uid);
                ranges.get().forEach(range -> range.deleteNamespace(uid));
              }
            });
  }

  private synchronized void recheckLater(long uid, String name) {
    known.putIfAbsent(uid, name);
  }
}
