package org.tallyring.client.recording;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.SourcePart;

/**
 * Tracks the source positions that a range has counted. Batches name them, so that an older copy of
 * the range rejects the rows that would skip what it has lost. Confined to the loop.
 */
final class CountedPositions {

  private final Map<List<String>, Long> byPartAndMetric = new HashMap<>();

  void acknowledged(SourceLocation location, String metric) {
    byPartAndMetric.put(List.of(location.part().identity().getPart(), metric), location.position());
  }

  /** Describes a part for a batch whose first row of it is at {@code base}. */
  SourcePart describe(SourceSection section, long base, int range, List<String> metrics) {
    SourcePart.Builder part = section.identity().toBuilder().setBasePosition(base);
    for (String metric : metrics) {
      long counted = section.countedIn(range, metric);
      Long acknowledged = byPartAndMetric.get(List.of(part.getPart(), metric));
      // A reader that has rewound, as after an undo, no longer relies on its earlier rows.
      if (acknowledged != null && acknowledged < base) {
        counted = Math.max(counted, acknowledged);
      }
      if (counted != SourceSection.NOTHING && !part.getUndo()) {
        part.putCountedPositions(metric, counted);
      }
    }
    return part.build();
  }
}
