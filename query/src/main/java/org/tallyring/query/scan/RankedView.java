package org.tallyring.query.scan;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanResponse;

/**
 * The result of a scan that is one ranking of keys, from which any rows can be selected.
 * Thread-safe.
 */
public final class RankedView {

  private final ScanResponse summary;

  final KeyRanking ranking;

  RankedView(ScanResponse summary, KeyRanking ranking) {
    this.summary = summary;
    this.ranking = ranking;
  }

  /**
   * The result with the selected rows.
   *
   * @param inRange whether a key belongs to the range of this view
   */
  public ScanResponse select(RowSelection selection, Predicate<ByteString> inRange) {
    return summary.toBuilder().setGroups(0, rows(selection, inRange)).build();
  }

  /** The result without rows. Its only group is the root. */
  public ScanResponse summary() {
    return summary;
  }

  /** The group of {@link #select}. */
  public ScanGroup rows(RowSelection selection, Predicate<ByteString> inRange) {
    ScanGroup.Builder group = summary.getGroups(0).toBuilder();
    ranking.select(
        selection, Lists.transform(selection.getProbesList(), Probe::getRow), inRange, group);
    return group.build();
  }

  /** Whether a selection visits only a few rows besides those that it returns. */
  public boolean isIndexed() {
    return ranking.isIndexed();
  }

  /** Whether the updates from another view to this one have changed no row. */
  public boolean hasRowsOf(RankedView earlier) {
    return ranking == earlier.ranking;
  }

  /** Whether every increment is known to be in the counts that were read. */
  public boolean hasAllLabels() {
    return summary.getUnknownBound() == 0;
  }

  /** See {@link RangeKeys#isAbandoned}. */
  public boolean hasAbandonedKeys() {
    return ranking.hasAbandonedKeys();
  }

  /** Visits the objects that take heap, with their sizes. Successive views share some of them. */
  public void forEachPart(ObjLongConsumer<Object> parts) {
    ranking.forEachPart(parts);
  }
}
