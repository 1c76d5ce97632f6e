package org.tallyring.shardserver.engine.state;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * A namespace's entry in {@link RangeNamespaces}, with all that is known without unpacking it. It
 * has counts, packed bytes, or both if it was unpacked and not written since.
 */
public final class HeldNamespace {

  /** The heap of an entry, with its report and its index entries in the engine and the owner. */
  private static final int ENTRY_BYTES = 700;

  private static final int METRIC_BYTES = 160;

  /** Each range parses its own copy from its journal. */
  private static final Interner<NamespaceDefinition> DEFINITIONS = Interners.newWeakInterner();

  /** The position in the order of first entries. */
  final long order;

  @Nullable NamespaceCounts counts;
  byte @Nullable [] packed;
  Measurement measured = Measurement.NONE;
  long quotaBytes;
  long usedAtMillis;
  long sealDueMillis = Long.MIN_VALUE;
  long expiryDueMillis;

  private final long uid;
  private final String name;
  private final WindowSealing sealing = new WindowSealing();
  private @Nullable NamespaceDefinition definition;
  private @Nullable NamespaceReport report;

  /** Packing loses the batch numbers in a {@link CountsVersion}, so this must tell them apart. */
  private int invalidations;

  HeldNamespace(long uid, String name, long order) {
    this.uid = uid;
    this.name = name;
    this.order = order;
  }

  public long uid() {
    return uid;
  }

  public String name() {
    return name;
  }

  /** The newest definition in the journal; null if there is none. */
  public @Nullable NamespaceDefinition definition() {
    return counts == null || counts.definitionRevision() == NamespaceCounts.UNDEFINED
        ? definition
        : counts.definition();
  }

  /** Null while the namespace is packed. */
  public @Nullable NamespaceCounts counts() {
    return counts;
  }

  /** The current state as length-delimited snapshot pieces, if it has been serialized. */
  public byte @Nullable [] packed() {
    return packed;
  }

  public WindowSealing sealing() {
    return sealing;
  }

  /** Visits every bucket, unless the namespace is unchanged since the last call. */
  public NamespaceReport report() {
    if (report == null) {
      report = NamespaceReport.of(Objects.requireNonNull(counts), true);
    }
    return report;
  }

  /** A report that may lack the summaries, and is always cheap. */
  public NamespaceReport briefReport() {
    return counts == null ? report() : NamespaceReport.of(counts, false);
  }

  /** The heap that the entry takes in addition to its {@link #counts}. */
  public long bytes() {
    int metrics = counts == null ? report().counters().size() : counts.metrics().size();
    return ENTRY_BYTES + (long) METRIC_BYTES * metrics + (packed == null ? 0 : packed.length);
  }

  void invalidate() {
    packed = null;
    report = null;
  }

  void pack(NamespaceCounts current, byte[] bytes) {
    packed = bytes;
    report = report();
    NamespaceDefinition newest = definition();
    if (newest != null
        && (definition == null || definition.getRevision() != newest.getRevision())) {
      definition = DEFINITIONS.intern(newest);
    }
    for (MetricCounts metric : current.metrics()) {
      invalidations = Math.max(invalidations, metric.invalidations() + 1);
    }
  }

  void unpack(NamespaceCounts unpacked) {
    counts = unpacked;
    unpacked.metrics().forEach(metric -> metric.restoreInvalidations(invalidations));
  }
}
