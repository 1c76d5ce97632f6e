package org.tallyring.query.scan;

import com.google.protobuf.ByteString;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanResponse;

/**
 * The result of a scan that is one ranking of keys, from which any rows can be selected.
 * Thread-safe.
 */
public final class RankedView {

  /** The result without rows. Its only group is the root. */
  final ScanResponse summary;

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
    ScanResponse.Builder response = summary.toBuilder();
    ranking.select(
        selection,
        selection.getProbesList().stream().map(Probe::getRow).toList(),
        inRange,
        response.getGroupsBuilder(0));
    return response.build();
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

  /** Visits the objects that take heap, with their sizes. Successive views share some of them. */
  public void forEachPart(ObjLongConsumer<Object> parts) {
    ranking.forEachPart(parts);
  }
}
