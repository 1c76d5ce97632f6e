package org.tallyring.query.scan;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.internal.v1.ValueRule;

/**
 * The result of a scan that is one ranking of keys, from which any rows can be selected.
 * Thread-safe.
 */
public final class RankedView {

  private final ScanResponse summary;

  final KeyRanking ranking;

  private final RangeAttributes attributes;

  RankedView(ScanResponse summary, KeyRanking ranking, RangeAttributes attributes) {
    this.attributes = attributes;
    this.summary = summary;
    this.ranking = ranking;
  }

  /**
   * The result with the selected rows.
   *
   * @param inRange whether a key belongs to the range of this view
   */
  public ScanResponse select(RowSelection selection, Predicate<ByteString> inRange) {
    return summary.toBuilder().clearGroups().addAllGroups(groups(selection, inRange)).build();
  }

  /** The same ranking of all keys of a range, with their attributes at a later moment. */
  public RankedView with(RangeAttributes later) {
    return new RankedView(summary, ranking, later);
  }

  /**
   * The result of a {@linkplain Scan#isMaintainable maintainable} scan with attribute filters, if
   * this is that of {@link Scan#ofAllKeys} and {@linkplain #hasAllLabels has all labels}. So one
   * maintained ranking serves every category, at the cost of the category's keys.
   */
  public RankedView filteredBy(Scan scan, RowSelection selection) {
    KeyRanking filtered =
        ranking.only(
            new AttributeFilters(scan.plan().getAttributeFiltersList(), attributes),
            selection.getProbesCount() > 0);
    Sum total = totalOf(filtered);
    ScanResponse.Builder result =
        summary.toBuilder()
            .setTotal(total)
            .setRevision(summary.getRevision() + attributes.revision(scan.attributes()));
    result.getGroupsBuilder(0).setKeys(filtered.size()).setSums(0, total);
    return new RankedView(result.build(), filtered, attributes);
  }

  private static Sum totalOf(KeyRanking ranking) {
    ValueRule rule = ranking.plan().getColumns(0).getRule();
    if (rule != ValueRule.VALUE_RULE_NONE) {
      return Aggregate.chosenAmong(ranking.rows(), rule).toProto();
    }
    Aggregate total = new Aggregate();
    ranking.forEachSigned((rows, sign) -> total.addAll(rows.values, sign));
    return total.toProto();
  }

  /** The result without rows. Its only group is the root. */
  public ScanResponse summary() {
    return summary;
  }

  /** The groups of {@link #select}. */
  public List<ScanGroup> groups(RowSelection selection, Predicate<ByteString> inRange) {
    if (selection.hasWithin()) {
      AttributeColumn column = attributes.column(selection.getWithin().getAttribute());
      return column == null
          ? List.of()
          : new WithinPositions(selection, column).in(ranking, inRange);
    }
    ScanGroup.Builder group = summary.getGroups(0).toBuilder();
    ranking.select(
        selection, Lists.transform(selection.getProbesList(), Probe::getRow), inRange, group);
    return List.of(group.build());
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
