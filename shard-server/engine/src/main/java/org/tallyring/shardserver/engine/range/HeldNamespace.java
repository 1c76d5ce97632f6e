package org.tallyring.shardserver.engine.range;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;

/**
 * A namespace in {@link RangeNamespaces}. It has counts, a directory entry, or both if it is loaded
 * and was not written since it was stored.
 */
public final class HeldNamespace {

  /** The heap of this object, with its report and its index entries in the engine and the owner. */
  private static final int OBJECT_BYTES = 700;

  private static final int METRIC_BYTES = 160;

  /** Each range parses its own copy from its journal. */
  private static final Interner<NamespaceDefinition> DEFINITIONS = Interners.newWeakInterner();

  static final Comparator<HeldNamespace> IN_ORDER = Comparator.comparingLong(each -> each.order);

  /** The position in the order of first entries. */
  final long order;

  @Nullable NamespaceCounts counts;
  @Nullable DirectoryEntry entry;
  Measurement measured = Measurement.NONE;

  /** The part of {@link #measured} that is {@link #bytes}. */
  long measuredOwnBytes;

  /** As last measured; null if it has not been since it was loaded. */
  @Nullable EvictionCost cost;

  long quotaBytes;
  long usedAtMillis;
  long sealDueMillis = Long.MIN_VALUE;
  long expiryDueMillis = DirectoryEntry.NO_EXPIRY;

  /** Increases with each change. */
  long version;

  /** See {@link Probation}. */
  int loadNumber;

  private final long uid;
  private final String name;
  private final WindowSealing sealing = new WindowSealing();
  private @Nullable NamespaceReport report;

  /** Eviction loses the batch numbers in a {@code CountsVersion}, so this must tell them apart. */
  private int invalidations;

  HeldNamespace(long uid, String name, long order) {
    this.uid = uid;
    this.name = name;
    this.order = order;
  }

  /** Returns the instance of a definition that all ranges share. */
  public static NamespaceDefinition intern(NamespaceDefinition definition) {
    return DEFINITIONS.intern(definition);
  }

  public long uid() {
    return uid;
  }

  public String name() {
    return name;
  }

  /** The newest definition in the journal; null if there is none. */
  public @Nullable NamespaceDefinition definition() {
    if (counts == null) {
      return Objects.requireNonNull(entry).definition();
    }
    return counts.definitionRevision() == NamespaceCounts.UNDEFINED ? null : counts.definition();
  }

  /** Null unless the namespace is loaded. */
  public @Nullable NamespaceCounts counts() {
    return counts;
  }

  /** Null if the namespace has changed since it was stored. */
  public @Nullable DirectoryEntry entry() {
    return entry;
  }

  /** The blob that loading the namespace reads; null if it is loaded. */
  public @Nullable Blob unloadedRecord() {
    return counts == null ? Objects.requireNonNull(entry).record() : null;
  }

  public WindowSealing sealing() {
    return sealing;
  }

  /** Visits every bucket, unless the namespace is unchanged since the last call. */
  public NamespaceReport report() {
    if (entry != null) {
      return entry.report();
    }
    if (report == null) {
      report = NamespaceReport.of(Objects.requireNonNull(counts), true);
    }
    return report;
  }

  /** A report that may lack the summaries, and is always cheap. */
  public NamespaceReport briefReport() {
    return counts == null ? report() : NamespaceReport.of(counts, false);
  }

  /** The heap that the namespace takes in addition to its {@link #counts}. */
  public long bytes() {
    int metrics = counts == null ? report().counters().size() : counts.metrics().size();
    return OBJECT_BYTES + (long) METRIC_BYTES * metrics + (entry == null ? 0 : entry.heapBytes());
  }

  void invalidate() {
    version++;
    entry = null;
    report = null;
  }

  void unload() {
    for (MetricCounts metric : Objects.requireNonNull(counts).metrics()) {
      invalidations = Math.max(invalidations, metric.revisions().invalidations() + 1);
    }
    abandonKeys();
    counts = null;
  }

  void abandonKeys() {
    if (counts != null) {
      counts.keys().abandon();
    }
  }

  void load(NamespaceCounts loaded) {
    abandonKeys();
    counts = loaded;
    loaded.metrics().forEach(metric -> metric.revisions().restoreInvalidations(invalidations));
  }
}
