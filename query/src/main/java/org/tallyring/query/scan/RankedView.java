package org.tallyring.query.scan;

import com.google.protobuf.ByteString;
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
  private final ScanResponse summary;

  private final KeyRanking ranking;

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

  /** The heap that the view takes, approximately. */
  public long bytes() {
    return 1_024 + ranking.bytes();
  }
}
