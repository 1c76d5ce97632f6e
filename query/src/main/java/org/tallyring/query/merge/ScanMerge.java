package org.tallyring.query.merge;

import com.google.common.math.LongMath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.Interval;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.query.scan.Qualities;
import org.tallyring.query.scan.RowOrder;
import org.tallyring.query.scan.ScanLimits;

/**
 * Merges the results of disjoint sets of ranges. Not thread-safe.
 *
 * <p>The merge is exact because a key lives wholly in one range: sums and numbers of keys add up,
 * and a key among the top K of the cluster is among the top K of its range.
 */
public final class ScanMerge {

  private final RowSelection selection;
  private final Comparator<KeyRow> order;
  private final ScanResponse.Builder merged = ScanResponse.newBuilder();
  private final Aggregate total = new Aggregate();
  private final Map<GroupId, MergedGroup> groups = new LinkedHashMap<>();
  private final Map<Window, Interval> extents = new EnumMap<>(Window.class);
  private final ScanLimits limits = new ScanLimits();

  public ScanMerge(ScanRequest request) {
    selection = request.getRows();
    order = RowOrder.of(request.getPlan().getAscending());
  }

  /**
   * Adds the result of other ranges.
   *
   * @throws io.grpc.StatusRuntimeException QUERY_LIMIT
   */
  public void add(ScanResponse part) {
    part.getNotKeptList().forEach(merged::addNotKept);
    part.getRetainedList().forEach(merged::addRetained);
    if (part.getRangesCount() > 0) {
      add(part, part.getRangesList(), part.getAsOfMillis(), part.getGroupsList());
    }
  }

  /** Adds a result whose ranges, time and groups are given separately, which saves copying it. */
  public void add(
      ScanResponse part, List<RangeVersion> ranges, long asOfMillis, List<ScanGroup> partGroups) {
    merged
        .setAsOfMillis(
            merged.getRangesCount() == 0
                ? asOfMillis
                : Math.min(merged.getAsOfMillis(), asOfMillis))
        .setRevision(merged.getRevision() + part.getRevision())
        .setQuality(Qualities.worse(merged.getQuality(), part.getQuality()))
        .setUnknown(merged.getUnknown() + part.getUnknown())
        .setOverlap(merged.getOverlap() + part.getOverlap())
        .addAllAttributedKeys(part.getAttributedKeysList())
        .setLacksMatches(merged.getLacksMatches() || part.getLacksMatches())
        .setUnknownBound(LongMath.saturatedAdd(merged.getUnknownBound(), part.getUnknownBound()));
    if (part.hasPreviousStartMillis()
        && (!merged.hasPreviousStartMillis()
            || part.getPreviousStartMillis() > merged.getPreviousStartMillis())) {
      merged.setPreviousStartMillis(part.getPreviousStartMillis());
    }
    ranges.forEach(merged::addRanges);
    part.getAttributedKeysList().forEach(limits::add);
    total.add(part.getTotal());
    part.getExtentsList()
        .forEach(extent ->
            extents.merge(
                extent.getBucket(),
                extent,
                (one, other) ->
                    one.toBuilder()
                        .setStartMillis(Math.min(one.getStartMillis(), other.getStartMillis()))
                        .setEndMillis(Math.max(one.getEndMillis(), other.getEndMillis()))
                        .build()));
    for (ScanGroup group : partGroups) {
      int groupsBefore = groups.size();
      MergedGroup into = groups.computeIfAbsent(group.getId(), id -> new MergedGroup());
      int rowsBefore = into.size();
      into.add(group);
      limits.add(groups.size() - groupsBefore, into.size() - rowsBefore);
    }
  }

  /** The result of all ranges added so far. */
  public ScanResponse result() {
    ScanResponse.Builder result =
        merged
            .clone()
            .setKnowsLevels(true)
            .setTotal(total.toProto())
            .addAllExtents(extents.values());
    groups.forEach((id, group) -> result.addGroups(group.toProto().setId(id)));
    return result.build();
  }

  /** The first rows of two sorted lists. */
  private static List<KeyRow> first(
      int limit, Comparator<KeyRow> by, List<KeyRow> rows, List<KeyRow> more) {
    return more.isEmpty()
        ? rows
        : Stream.concat(rows.stream(), more.stream()).sorted(by).limit(limit).toList();
  }

  private final class MergedGroup {

    private final List<Aggregate> sums = new ArrayList<>();
    private final List<ProbePosition> positions = new ArrayList<>();
    private List<KeyRow> rows = List.of();
    private long keys;

    int size() {
      return rows.size() + ScanLimits.neighbors(positions);
    }

    void add(ScanGroup group) {
      for (int i = 0; i < group.getSumsCount(); i++) {
        if (i == sums.size()) {
          sums.add(new Aggregate());
        }
        sums.get(i).add(group.getSums(i));
      }
      keys += group.getKeys();
      rows = first(selection.getK(), order, rows, group.getRowsList());
      for (int i = 0; i < group.getPositionsCount(); i++) {
        if (i == positions.size()) {
          positions.add(group.getPositions(i));
        } else {
          positions.set(i, sum(positions.get(i), group.getPositions(i)));
        }
      }
    }

    private ProbePosition sum(ProbePosition one, ProbePosition other) {
      ProbePosition.Builder sum =
          ProbePosition.newBuilder().setBefore(one.getBefore() + other.getBefore());
      if (selection.getNeighbors() == 0) {
        return sum.build();
      }
      return sum.addAllAbove(
              first(
                  selection.getNeighbors(),
                  order.reversed(),
                  one.getAboveList(),
                  other.getAboveList()))
          .addAllBelow(
              first(selection.getNeighbors(), order, one.getBelowList(), other.getBelowList()))
          .build();
    }

    ScanGroup.Builder toProto() {
      ScanGroup.Builder group =
          ScanGroup.newBuilder().setKeys(keys).addAllRows(rows).addAllPositions(positions);
      sums.forEach(sum -> group.addSums(sum.toProto()));
      return group;
    }
  }
}
