package org.tallyring.shardserver.ownership;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.NamespaceCatalog.Change;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Applies changed definitions to this shard's ranges, and drops deleted namespaces from them.
 *
 * <p>A range misses changes while it is not served, so it is also checked when it starts serving.
 *
 * <p>A namespace that vanishes from a view is first looked up in the store, bypassing caches: a
 * view can be incomplete during a reconnect, and trusting it here would destroy data. A recreated
 * namespace has a new uid.
 */
final class NamespaceCleaner {

  private static final Logger log = LoggerFactory.getLogger(NamespaceCleaner.class);

  private final NamespaceStore store;
  private final Supplier<Collection<RangeHandle>> held;
  private final Quotas quotas;
  private final Map<Long, String> unchecked = new HashMap<>();
  private final List<Change> recent = new ArrayList<>();
  private NamespaceCatalog known = NamespaceCatalog.EMPTY;

  NamespaceCleaner(NamespaceStore store, Supplier<Collection<RangeHandle>> held, Quotas quotas) {
    this.store = store;
    this.held = held;
    this.quotas = quotas;
  }

  synchronized void compare(ClusterView view) {
    List<Change> changes = view.namespaces().changesSince(known);
    known = view.namespaces();
    Map<Long, String> missing = new HashMap<>(unchecked);
    unchecked.clear();
    removed(changes).forEach(each -> missing.put(each.getUid(), each.getName()));
    missing.forEach((uid, name) -> dropIfDeleted(uid, name, held));
    apply(changes);
    recent.addAll(changes);
  }

  /** Applies the changes that a range missed while it was not served. */
  void compare(RangeHandle range, ClusterView view) {
    range
        .namespaces()
        .thenAccept(names -> {
          if (names == null) {
            return;
          }
          names.forEach((uid, name) -> {
            NamespaceDefinition namespace = view.namespaces().get(name);
            if (namespace == null || namespace.getUid() != uid) {
              dropIfDeleted(uid, name, () -> List.of(range));
            }
          });
        });
    // Not only those that it serves: a definition also completes an interrupted restore.
    range.redefineNamespaces(view.namespaces().unsorted());
  }

  /**
   * Applies recent changes once more. A batch that was in flight during a change can have brought
   * the earlier definition to a new range, or have recreated a quota.
   */
  synchronized void maintain() {
    apply(recent);
    recent.clear();
  }

  private void apply(List<Change> changes) {
    removed(changes).forEach(each -> quotas.remove(each.getUid()));
    List<NamespaceDefinition> changed =
        changes.stream().map(each -> known.get(each.name())).filter(Objects::nonNull).toList();
    if (!changed.isEmpty()) {
      // A stale view is harmless here: older revisions are ignored.
      held.get().forEach(range -> range.redefineNamespaces(changed));
    }
  }

  private static Stream<NamespaceDefinition> removed(List<Change> changes) {
    return changes.stream().map(Change::removed).filter(Objects::nonNull);
  }

  private void dropIfDeleted(long uid, String name, Supplier<Collection<RangeHandle>> ranges) {
    store
        .read(name)
        .whenComplete((stored, failure) -> {
          if (failure != null) {
            log.warn(
                "namespace {}: cannot check whether it was deleted;"
                    + " retrying at the next cluster change",
                name,
                failure);
            recheckLater(uid, name);
          } else if (stored.version() == Versioned.ABSENT || stored.value().getUid() != uid) {
            log.info("namespace {} ({}): deleted; dropping its counts", name, uid);
            boolean replaced = stored.value().getFormerUidsList().contains(uid);
            ranges.get().forEach(range -> range.deleteNamespace(uid, replaced));
          }
        });
  }

  private synchronized void recheckLater(long uid, String name) {
    unchecked.put(uid, name);
  }
}
