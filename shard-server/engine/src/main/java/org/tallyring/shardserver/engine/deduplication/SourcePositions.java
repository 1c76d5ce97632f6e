package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.recording.ImportParts;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePosition;

/**
 * The positions up to which a range has counted each source part, per metric. A reader sends a
 * part's rows in order, so everything up to the highest applied position has been counted.
 *
 * <p>Storage format 2 has one position per part, which all metrics share. It does not record the
 * metric, so it covers all metrics that existed when the range switched formats.
 */
public final class SourcePositions {

  /** The position before anything was counted. */
  public static final long NOTHING = -1;

  /** The metric name of a position that metrics share. */
  public static final String SHARED = "";

  /** The maximum number of source parts per namespace and range, besides those that expire. */
  public static final int MAX_PARTS = 10_000;

  private static final int PART_BYTES = 250;
  private static final int POSITION_BYTES = 200;

  /** A partition of a source. */
  public record Part(String source, String part) {}

  private final Map<Part, SortedMap<String, PartPosition>> parts = new LinkedHashMap<>();

  /** The metrics that shared positions cover; empty while they cover all. */
  private final SortedSet<String> sharedBy = new TreeSet<>();

  /** The number of parts after adding {@code others}. */
  public int sizeWith(List<Part> others) {
    return parts.size()
        + (int) others.stream().distinct().filter(part -> !parts.containsKey(part)).count();
  }

  /** The parts of imported files, which expire. */
  public List<Part> imports() {
    return parts.keySet().stream()
        .filter(each -> each.part.startsWith(ImportParts.PREFIX))
        .toList();
  }

  /** Drops the oldest parts of imported files, if there are too many. */
  public void expireImports() {
    List<Part> imports = parts.size() > ImportParts.MAX ? imports() : List.of();
    if (imports.size() > ImportParts.MAX) {
      imports.stream()
          .sorted(Comparator.comparing(Part::part).thenComparing(Part::source))
          .limit(imports.size() - ImportParts.RETAINED)
          .forEach(parts::remove);
    }
  }

  /** The position of a metric, or the {@link #SHARED} one. It is created if there is none. */
  public PartPosition of(Part part, String metric) {
    return parts
        .computeIfAbsent(part, absent -> new TreeMap<>())
        .computeIfAbsent(metric, absent -> new PartPosition(!metric.equals(SHARED)));
  }

  /** The shared position of a part, if it has one that covers the metric. */
  public @Nullable PartPosition shared(Part part, String metric) {
    SortedMap<String, PartPosition> byMetric = parts.get(part);
    return byMetric != null && isCovered(metric) ? byMetric.get(SHARED) : null;
  }

  /** Whether a metric has counted a row of a part at or after a position. */
  public boolean hasReached(Part part, String metric, long position) {
    PartPosition own = parts.getOrDefault(part, Collections.emptySortedMap()).get(metric);
    return Stream.of(own, shared(part, metric))
        .anyMatch(each -> each != null && each.hasReached(position));
  }

  private boolean isCovered(String metric) {
    return sharedBy.isEmpty() || sharedBy.contains(metric);
  }

  /** Prevents shared positions from covering metrics that are created later. */
  public void limitSharedTo(List<String> metrics) {
    if (sharedBy.isEmpty() && parts.values().stream().anyMatch(each -> each.containsKey(SHARED))) {
      sharedBy.addAll(metrics);
    }
  }

  /** Drops the positions of a deleted metric, so that a new metric with its name starts over. */
  public void remove(String metric) {
    boolean wasLastSharer = sharedBy.remove(metric) && sharedBy.isEmpty();
    for (SortedMap<String, PartPosition> byMetric : parts.values()) {
      byMetric.remove(metric);
      if (wasLastSharer) {
        byMetric.remove(SHARED);
      }
    }
    parts.values().removeIf(Map::isEmpty);
  }

  /** Marks the rows of a metric as no longer undoable. */
  public void forbidUndo(String metric) {
    parts.values().stream()
        .flatMap(byMetric -> Stream.ofNullable(byMetric.get(metric)))
        .forEach(PartPosition::forbidUndo);
  }

  /** Drops the positions of a part whose rows have all been undone. */
  public void resetUndone(Part part) {
    parts.computeIfPresent(
        part,
        (same, byMetric) -> {
          byMetric.values().removeIf(PartPosition::isUndone);
          return byMetric.isEmpty() ? null : byMetric;
        });
  }

  /** See {@link PartPosition#recover}. Returns false if the whole range had passed the position. */
  public boolean recover(SourceOrigin origin, RowPosition at) {
    Part part = new Part(origin.getSource(), origin.getPart());
    PartPosition position = of(part, origin.getMetric());
    boolean isNew = !position.hasPassed(at);
    position.recover(origin, at);
    if (position.isEmpty()) {
      parts.computeIfPresent(
          part,
          (same, byMetric) -> {
            byMetric.remove(origin.getMetric());
            return byMetric.isEmpty() ? null : byMetric;
          });
    }
    return isNew;
  }

  /**
   * The positions that a restore retains. An undo fingerprint covers one range's rows, and a
   * restore redistributes them.
   *
   * @param completesUndo whether to omit a position whose rows are all undone. Without its
   *     fingerprint, nothing could reset it
   */
  public static List<SnapshotSourcePosition> forRestore(
      List<SnapshotSourcePosition> stored, boolean completesUndo) {
    return stored.stream()
        .filter(each -> !(completesUndo && PartPosition.isUndone(each)))
        .map(each -> each.toBuilder().clearUndo().build())
        .toList();
  }

  /** Returns the rows that each of the metrics has counted from a part. */
  public List<CountedRows.Builder> counted(Part part, List<String> metrics) {
    List<CountedRows.Builder> counted = new ArrayList<>();
    for (String metric : metrics) {
      PartPosition shared = shared(part, metric);
      PartPosition own = parts.getOrDefault(part, Collections.emptySortedMap()).get(metric);
      PartPosition position = shared == null ? own : shared;
      if (position != null) {
        counted.add(position.describe(metric));
      }
    }
    return counted;
  }

  /**
   * The requested positions that hold for all keys of the range, and the restored ones.
   *
   * @param metrics those to list separately
   */
  public List<SourcePosition.Builder> positions(
      GetSourcePositionsRequest request, List<String> metrics) {
    List<SourcePosition.Builder> positions = new ArrayList<>();
    parts.forEach((part, byMetric) -> {
      boolean isOther = !part.source.equals(request.getSource());
      if ((isOther && !request.getAllSources()) || !part.part.startsWith(request.getPartPrefix())) {
        return;
      }
      long highest =
          byMetric.values().stream().mapToLong(PartPosition::ofAllKeys).max().orElse(NOTHING);
      List<Long> restored =
          byMetric.values().stream().flatMap(each -> each.restored().stream()).toList();
      if (highest != NOTHING || !restored.isEmpty()) {
        SourcePosition.Builder position =
            SourcePosition.newBuilder().setPart(part.part).setPosition(highest);
        position.addAllRestoredPositions(restored).setOtherSource(isOther ? part.source : "");
        for (String metric : metrics) {
          long shared = ofAllKeys(shared(part, metric));
          long own = Math.max(shared, ofAllKeys(byMetric.get(metric)));
          if (own != NOTHING) {
            MetricPosition.Builder ofMetric =
                position.addByMetricBuilder().setMetric(metric).setPosition(own);
            if (shared != NOTHING) {
              ofMetric.setSharedPosition(shared);
            }
          }
        }
        List<CountedPart> counted =
            byMetric.values().stream().flatMap(each -> Stream.ofNullable(each.counted())).toList();
        if (counted.size() == byMetric.size()) {
          position.setCountedRows(counted.stream().mapToLong(CountedPart::rows).sum());
        }
        positions.add(
            position.setIsBeingUndone(counted.stream().anyMatch(CountedPart::isBeingUndone)));
      }
    });
    return positions;
  }

  private static long ofAllKeys(@Nullable PartPosition position) {
    return position == null ? NOTHING : position.ofAllKeys();
  }

  /** The approximate heap size. */
  public long bytes() {
    long positions =
        parts.values().stream()
            .flatMap(byMetric -> byMetric.values().stream())
            .mapToLong(PartPosition::size)
            .sum();
    return parts.keySet().stream()
            .mapToLong(each -> PART_BYTES + each.source.length() + each.part.length())
            .sum()
        + positions * POSITION_BYTES;
  }

  /** All positions, in their snapshot form. */
  public List<SnapshotSourcePosition> stored() {
    List<SnapshotSourcePosition> stored = new ArrayList<>();
    parts.forEach((part, byMetric) ->
        byMetric.forEach((metric, position) ->
            position.store(
                SnapshotSourcePosition.newBuilder()
                    .setSource(part.source)
                    .setPart(part.part)
                    .setMetric(metric)
                    .addAllSharedBy(metric.equals(SHARED) ? sharedBy : List.of()),
                stored::add)));
    return stored;
  }

  /**
   * Restores a position from a snapshot.
   *
   * @throws IllegalArgumentException if it refers to an invalid original range
   */
  public void restore(SnapshotSourcePosition stored) {
    of(new Part(stored.getSource(), stored.getPart()), stored.getMetric()).restore(stored);
    sharedBy.addAll(stored.getSharedByList());
  }
}
