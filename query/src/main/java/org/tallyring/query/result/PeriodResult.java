package org.tallyring.query.result;

import com.google.common.math.LongMath;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.TimedScan;

/**
 * What the shards returned for one period of a query.
 *
 * @param keyRows the ranked keys of each group
 * @param rangesTotal the number of ranges that the scan should include
 */
public record PeriodResult(
    TimedScan time, ScanResponse scan, Map<GroupId, List<QueryRow>> keyRows, int rangesTotal) {

  /** The response metadata. */
  public AnswerLabel label() {
    CountQuality quality = scan.getQuality();
    long maxError = LongMath.saturatedAdd(quality.getMaxError(), scan.getUnknownBound());
    AnswerLabel.Builder label =
        time.label().toBuilder()
            .setAsOfTime(ProtoTimes.timestamp(scan.getAsOfMillis()))
            .setRevision(scan.getRevision())
            .setExact(time.label().getExact() && maxError == 0 && quality.getStandardError() == 0)
            .setMaxError(maxError)
            .setStandardError(quality.getStandardError())
            .setRangesTotal(rangesTotal)
            .setRangesIncluded(scan.getRangesCount());
    if (quality.hasSinceMillis()) {
      label.setSinceTime(ProtoTimes.timestamp(quality.getSinceMillis()));
    }
    return label.build();
  }
}
