package org.tallyring.export;

import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.Calendar;

/** Where windows are written to. It remembers which revision of each it has. Used by one thread. */
public interface Target extends AutoCloseable {

  /** In place of a revision: the window is there, and has to be written anew in any case. */
  long OUTDATED = -1;

  /** Which revision of each window is there. */
  NavigableMap<MetricWindow, Long> revisions();

  /**
   * Begins to write a window anew. Whoever reads there sees what was written before until this is
   * finished, and then all of it.
   *
   * @param scale the metric's digits after the decimal point
   * @return null if another export has written this revision in the meantime, or a later one
   */
  @Nullable Writing begin(MetricWindow window, long revision, int scale);

  /** Remembers what was written, and lets go. */
  @Override
  void close();

  /** A window that is being written. Closed before it is finished, nothing has changed. */
  interface Writing extends AutoCloseable {

    /** Adds the next rows, best first. */
    void write(List<RankedRow> rows);

    /** Puts all of it in the place of what was there. */
    void finish();

    @Override
    void close();
  }

  /** Opens it for the windows of a namespace. */
  interface Opener {

    /**
     * Opens it.
     *
     * @param namespaceUid tells a namespace from another one that had its name: what is there of
     *     that one is outdated
     * @param calendar where its windows begin
     */
    Target open(long namespaceUid, Calendar calendar);
  }
}
