package org.tallyring.export.archive;

import java.util.List;
import java.util.stream.Stream;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.SourcePosition;

/** The positions up to which earlier replays of an archive have counted in a target. */
record ReplayedPositions(List<SourcePosition> positions) {

  static final long NOTHING = -1;

  ReplayedPositions of(String part) {
    return new ReplayedPositions(
        positions.stream().filter(each -> each.getPart().equals(part)).toList());
  }

  ReplayedPositions inRange(int rangeId) {
    return new ReplayedPositions(
        positions.stream().filter(each -> each.getRangeId() == rangeId).toList());
  }

  long highest() {
    return positions.stream()
        .flatMap(each ->
            Stream.concat(Stream.of(each.getPosition()), each.getRestoredPositionsList().stream()))
        .reduce(NOTHING, Math::max);
  }

  long highest(String metric) {
    return positions.stream()
        .flatMap(each -> each.getByMetricList().stream())
        .filter(each -> each.getMetric().equals(metric))
        .map(MetricPosition::getPosition)
        .reduce(NOTHING, Math::max);
  }

  boolean mayInclude(String metric) {
    return highest(metric) != NOTHING
        || positions.stream().anyMatch(each -> each.getRestoredPositionsCount() > 0);
  }

  /**
   * Fails if another part has counted rows that this replay would count again. A recovery takes
   * only one period, because its positions pass the deletions that its end has skipped.
   */
  void requireDisjoint(String name, ReplayPeriod period, boolean recovers) {
    for (SourcePosition position : positions) {
      ReplayPeriod earlier = ReplayPeriod.ofPart(position.getPart());
      if (!earlier.part(name).equals(position.getPart())) {
        throw ConnectorException.failed(
            "the last replay into this namespace did not follow a restore that the archive has, or differed in --with-sources. Restore the backup again, and then replay");
      }
      if (recovers && !earlier.equals(period)) {
        throw ConnectorException.failed(
            "this namespace was recovered with %s. Use the same period, or restore the backup again"
                .formatted(earlier.options()));
      }
      if (!earlier.equals(period)
          && earlier.overlaps(period.startMillis(), period.endMillis() - 1)) {
        throw ConnectorException.failed(
            "this namespace has counted the archive with %s. Use the same period, one that does not overlap it, or another namespace"
                .formatted(earlier.options()));
      }
    }
  }
}
