package org.tallyring.export;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;

/** The destination of an export. It stores the revision of each written window. Not thread-safe. */
public interface ExportTarget extends AutoCloseable {

  /** A sentinel revision for a stored window that must be rewritten. */
  long OUTDATED = -1;

  /**
   * A sentinel revision for a stored window that is never rewritten, because the cluster may have
   * lost keys of it to a key TTL. It outlasts that TTL and a restore.
   */
  long FROZEN = Long.MAX_VALUE;

  /** As {@link #FROZEN}, for a window that may have lost keys before it was first written. */
  long FROZEN_INCOMPLETE = FROZEN - 1;

  static boolean isFrozen(long revision) {
    return revision >= FROZEN_INCOMPLETE;
  }

  /** The stored revision of each window. */
  NavigableMap<MetricWindow, Long> revisions();

  /**
   * The uids of the namespaces whose windows were stored when the target was opened, and the oldest
   * uids of their lineages.
   */
  Set<Long> namespaceUids();

  /**
   * By metric, how often its name had been deleted when it was last exported, if that is recorded.
   */
  Map<String, Integer> deletions();

  /** Whether the window is stored, even if its revision was lost. */
  default boolean has(MetricWindow window) {
    return revisions().containsKey(window);
  }

  /**
   * Starts to replace a window atomically. Readers see the old rows until {@link Writing#finish}.
   *
   * @param scale the metric's digits after the decimal point
   * @return null if a concurrent export has written this revision or a later one
   */
  @Nullable Writing begin(MetricWindow window, long revision, int scale);

  /** Replaces the revision of a stored window with a sentinel, and keeps its rows. */
  void mark(MetricWindow window, long sentinel);

  /** Persists the revisions and releases the target. */
  @Override
  void close();

  /** A window write in progress. Closing it before {@link #finish} aborts it. */
  interface Writing extends AutoCloseable {

    /** Appends rows that have the same label values, in rank order. */
    void write(List<RankedRow> rows, Map<String, String> labels);

    /** Commits the rows, which atomically replace the old ones. */
    void finish();

    @Override
    void close();
  }

  interface Opener {

    /**
     * Opens the target for a namespace. The windows of an earlier namespace or metric with the same
     * name are outdated.
     */
    ExportTarget open(NamespaceDefinition definition);
  }
}
