package org.tallyring.shardserver.engine.state;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.deduplication.SessionTable;
import org.tallyring.shardserver.engine.event.EventLog;

/** Everything that a snapshot of a range holds. */
public final class EngineState {

  public final int rangeId;
  public final SessionTable sessions = new SessionTable();

  public final EventLog events;

  /** By uid, in the order of their first entries. */
  public final Map<Long, NamespaceCounts> namespaces = new LinkedHashMap<>();

  /** Namespaces that are not served yet. */
  public final NamespaceRestores restores = new NamespaceRestores();

  /** The uids of deleted namespaces: a batch accepted before the deletion may come after it. */
  public final Set<Long> deletedNamespaceUids = new LinkedHashSet<>();

  /** The newest acceptance time in the journal. */
  public long journalTimeMillis;

  /** Increments applied, ever. */
  public long increments;

  /** The sum of the absolute values of all deltas, or the largest number. */
  public long absoluteSum;

  /** The state before the first entry. */
  public EngineState(int rangeId) {
    this.rangeId = rangeId;
    this.events = new EventLog(rangeId);
  }

  /**
   * The namespace to answer about, or null if nothing is held of it: where a restore has replaced
   * the one asked for, what it was replaced by, so that nobody who does not know of it yet is told
   * that there is nothing; and where one is restored that is not served here yet, that one. Its uid
   * is known to nobody before all of it is here.
   */
  public @Nullable NamespaceCounts held(long uid) {
    NamespaceCounts namespace = namespaces.get(uid);
    if (namespace == null && !deletedNamespaceUids.contains(uid)) {
      return restores.counts(uid);
    }
    if (namespace == null) {
      for (NamespaceCounts other : namespaces.values()) {
        if (other.definition().getReplacesUid() == uid) {
          return other;
        }
      }
    }
    return namespace;
  }

  /** A metric, or null when nothing was ever counted with it. */
  public @Nullable MetricCounts metric(long namespaceUid, String metric) {
    NamespaceCounts namespace = held(namespaceUid);
    return namespace == null ? null : namespace.metric(metric);
  }

  /** A namespace that has a metric. */
  public NamespaceCounts namespace(long uid) {
    return Objects.requireNonNull(held(uid));
  }
}
