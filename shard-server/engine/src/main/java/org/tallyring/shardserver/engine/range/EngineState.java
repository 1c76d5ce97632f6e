package org.tallyring.shardserver.engine.range;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.deduplication.RejectionTable;
import org.tallyring.shardserver.engine.deduplication.SessionTable;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFiles;

/** The state of a range: everything that its snapshot holds. */
public final class EngineState {

  public final int rangeId;
  public final SessionTable sessions = new SessionTable();

  public final RejectionTable rejections = new RejectionTable();
  public final EventLog events;
  public final History history;
  public final Head head = new Head(this);

  public final RangeNamespaces namespaces;

  /** Namespaces that are being restored and are not served yet. */
  public final NamespaceRestores restores = new NamespaceRestores();

  /**
   * The uids of deleted namespaces, oldest first. A batch accepted before a deletion may follow it
   * in the journal.
   */
  public final Set<Long> deletedNamespaceUids = new LinkedHashSet<>();

  public final JournalTime time;

  /** The total number of increments applied. */
  public long increments;

  /** The sum of the absolute values of all deltas, saturating at {@link Long#MAX_VALUE}. */
  public long absoluteSum;

  /** How often this process redefined a namespace with counts, which can remove its windows. */
  public long redefinitions;

  public EngineState(int rangeId, HistoryFiles files, RangeNamespaces.Codec codec) {
    this.namespaces = new RangeNamespaces(this, codec);
    this.history = new History(files);
    this.rangeId = rangeId;
    this.time = history.time();
    this.events = new EventLog(rangeId);
  }

  /**
   * The earliest time from which a key TTL runs for keys whose last activity is unknown. Before
   * storage format 4, only the watermark counts.
   */
  public long ttlStartMillis() {
    return history.has(Feature.TIMED_ENTRIES) ? time.millis() : Long.MIN_VALUE;
  }

  /** The served namespaces that are loaded, then those that are being restored. */
  public List<NamespaceCounts> loaded() {
    List<NamespaceCounts> all = new ArrayList<>();
    namespaces.all().stream().map(HeldNamespace::counts).filter(Objects::nonNull).forEach(all::add);
    restores.all().forEach(restore -> all.add(restore.counts()));
    return all;
  }

  /** The history files that the state refers to. */
  public Set<Long> historyFiles() {
    Set<Long> files = new TreeSet<>();
    Consumer<Blob> addFileOf =
        blob -> {
          Blob.Location location = blob.location();
          if (location != null) {
            files.add(location.file());
          }
        };
    files.addAll(sessions.runs().newestMillisByFile().keySet());
    for (NamespaceCounts namespace : loaded()) {
      files.addAll(namespace.files().ledgers());
      namespace.files().blobs().forEach(addFileOf);
    }
    for (HeldNamespace held : namespaces.all()) {
      DirectoryEntry entry = held.entry();
      if (entry != null) {
        files.addAll(entry.ledgers());
        addFileOf.accept(entry.record());
        entry.blobs().forEach(addFileOf);
      }
    }
    return files;
  }

  /**
   * The namespace that a query reads, or null if the range holds none. If a restore has replaced
   * the requested one, this is its replacement, so that a caller with the old uid does not get an
   * empty result. A restored namespace that is not served here yet is returned too: its uid is
   * published only after all of its data has arrived.
   */
  public @Nullable NamespaceCounts held(long uid) {
    NamespaceCounts namespace = namespaces.get(uid);
    if (namespace == null && !deletedNamespaceUids.contains(uid)) {
      return restores.counts(uid);
    }
    if (namespace == null) {
      for (HeldNamespace other : namespaces.all()) {
        NamespaceDefinition definition = other.definition();
        if (definition != null && definition.getReplacesUid() == uid) {
          return namespaces.get(other.uid());
        }
      }
    }
    return namespace;
  }

  /** A metric, or null if it has never been counted. */
  public @Nullable MetricCounts metric(long namespaceUid, String metric) {
    NamespaceCounts namespace = held(namespaceUid);
    return namespace == null ? null : namespace.metric(metric);
  }

  /** As {@link #held}, for a namespace that is known to exist. */
  public NamespaceCounts namespace(long uid) {
    return Objects.requireNonNull(held(uid));
  }
}
