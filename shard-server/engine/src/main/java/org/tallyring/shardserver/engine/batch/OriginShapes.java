package org.tallyring.shardserver.engine.batch;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.RecoveredPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.range.RangeTable;

/** Checks the origins of a recovered batch, so that applying them cannot fail. */
final class OriginShapes {

  private OriginShapes() {}

  static @Nullable BatchViolation violation(BatchColumns columns) {
    RecoveredOrigins recovered = columns.recovered;
    boolean isValid =
        recovered == null
            || (!columns.sourceParts.isEmpty()
                && !columns.hasResults()
                && columns.sourceParts.stream().allMatch(part -> isArchive(part, columns))
                && recovered.getOriginsList().stream().allMatch(OriginShapes::isValid)
                && recovered.getPositionsList().stream()
                    .allMatch(each -> isValid(each, recovered.getOriginsCount(), columns.rows())));
    return isValid
        ? null
        : ColumnShapes.badBatch(
            "recovered",
            "inconsistent with the batch",
            "one source part, no results, and valid names, ranges, positions and indexes");
  }

  private static boolean isArchive(SourcePart part, BatchColumns columns) {
    SourcePart first = columns.sourceParts.get(0);
    return isName(part.getSource())
        && isName(part.getPart())
        && part.getSource().equals(first.getSource())
        && part.getPart().equals(first.getPart());
  }

  private static boolean isValid(SourceOrigin origin) {
    int ranges = origin.getRangeCount();
    return (origin.getSource().isEmpty()
            || (isName(origin.getSource()) && isName(origin.getPart())))
        && NameRules.violation("metric", origin.getMetric()) == null
        && (ranges == 0
            || (Integer.bitCount(ranges) == 1
                && Integer.compareUnsigned(ranges, RangeTable.MAX_RANGE_COUNT) <= 0
                && Integer.compareUnsigned(origin.getRangeId(), ranges) < 0
                && NameRules.violation("namespace", origin.getNamespace()) == null));
  }

  private static boolean isValid(RecoveredPosition position, int origins, int rows) {
    return Integer.compareUnsigned(position.getOrigin(), origins) < 0
        && position.getPosition() >= 0
        && (position.hasRow()
            ? Integer.compareUnsigned(position.getRow(), rows) < 0
            : position.getArchivePosition() >= 0);
  }

  private static boolean isName(String name) {
    return ColumnShapes.nameViolation("name", name) == null;
  }
}
