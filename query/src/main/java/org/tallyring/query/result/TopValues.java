package org.tallyring.query.result;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimedScan;

/**
 * Collects the top values of an attribute from scans that each have a part of the values. It keeps
 * only the groups that can be in the result, so the number of values has no limit.
 */
public final class TopValues {
  private TopValues() {}

  /** Whether a query needs nothing of the values beyond its top {@code k}. */
  public static boolean suffice(QueryPlan plan) {
    return plan.scan().getByAttributesCount() > 0
        && !plan.scan().getRankKeys()
        && !RequestChecks.isCompared(plan.request())
        && !RequestChecks.hasRankOfValue(plan.request());
  }

  /**
   * Adds the result of another part of the values, and drops the groups beyond the top. The total
   * and the metadata are those of the earlier parts, unless the new part lacks more ranges.
   */
  public static ScanResponse add(
      QueryPlan plan, TimedScan time, ScanResponse earlier, ScanResponse part) {
    ScanResponse.Builder all = earlier.toBuilder();
    if (part.getRangesCount() < earlier.getRangesCount()) {
      all.clearRanges().addAllRanges(part.getRangesList());
    }
    part.getGroupsList().stream().filter(group -> group.getId().hasValue()).forEach(all::addGroups);
    return top(plan, time, all.build());
  }

  /** Drops the groups beyond the top. */
  public static ScanResponse top(QueryPlan plan, TimedScan time, ScanResponse scan) {
    Set<ByteString> top =
        new GroupRows(plan, new PeriodResult(time, scan, Map.of(), 0))
            .topLabelValues(OmittedTies.rowsToRead(plan)).stream()
                .map(KeyRow::getKey)
                .collect(Collectors.toSet());
    return scan.toBuilder()
        .clearGroups()
        .addAllGroups(
            scan.getGroupsList().stream()
                .filter(group ->
                    !group.getId().hasValue() || top.contains(group.getId().getValueBytes()))
                .toList())
        .build();
  }
}
