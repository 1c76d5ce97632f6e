package org.tallyring.shardserver.engine.batch;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.CountedPart;
import org.tallyring.shardserver.engine.deduplication.PartPosition;
import org.tallyring.shardserver.engine.deduplication.RowPosition;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Part;
import org.tallyring.topology.source.RowFingerprint;

/** A cursor over the source positions of a batch's rows, which deduplicates rows by position. */
public final class PositionColumn {

  private final BatchColumns columns;
  private final SourcePositions positions;
  private final boolean perMetric;
  private final List<Part> parts;

  /** By part and metric of the batch, looked up at the first row of each. */
  private final Map<Integer, PartPositions> partPositions = new HashMap<>();

  /** Label set hashes by {@link ReceivedLabels} number. */
  private final Map<Integer, Long> labelHashes = new HashMap<>();

  private int row = -1;
  private int idStart;
  private int idEnd;

  /** Non-null if the current row undoes a counted row. */
  private @Nullable CountedPart undone;

  private record PartPositions(PartPosition own, @Nullable PartPosition shared) {}

  /**
   * The batch must have passed {@link BatchValidator}.
   *
   * @param perMetric false in storage format 2
   */
  public PositionColumn(BatchColumns columns, SourcePositions positions, boolean perMetric) {
    this.columns = columns;
    this.positions = positions;
    this.perMetric = perMetric;
    parts = parts(columns);
    idEnd = columns.eventIds.start();
  }

  /** Whether the rows of a batch have positions. */
  public static boolean isIn(BatchColumns columns) {
    return !columns.sourceParts().isEmpty();
  }

  public static List<Part> parts(BatchColumns columns) {
    return columns.sourceParts().stream()
        .map(part -> new Part(part.getSource(), part.getPart()))
        .toList();
  }

  /**
   * Advances to the next row and marks its position as counted. Undo rows are deduplicated too.
   *
   * @param keys the array that holds the row's key
   * @return whether the row is a duplicate
   */
  public boolean nextIsCounted(byte[] keys, int start, int length) {
    row++;
    RowPosition position = position(columns, row);
    PartPositions known = partPositions();
    idStart = idEnd;
    idEnd += EventIdColumn.isIn(columns) ? columns.eventIdLength(row) : 0;
    undone = null;
    // A recovered undo has a position of its own, in the archive.
    if (isUndo(columns, row) && columns.recovered == null) {
      undone = known.own.undo(position);
      return undone == null;
    }
    if (!position.isAfter(known.own.of(keys, start, length))
        || (known.shared != null && !position.isAfter(known.shared.of(keys, start, length)))) {
      return true;
    }
    known.own.advance(position);
    return false;
  }

  /** Whether the batch has rows that undo counted rows. */
  public static boolean hasUndo(BatchColumns columns) {
    return columns.sourceParts().stream().anyMatch(SourcePart::getUndo);
  }

  static boolean isUndo(BatchColumns columns, int row) {
    return isIn(columns) && columns.sourceParts().get(columns.sourceIndex(row)).getUndo();
  }

  /** For an undo row, the number of key deletions before the original row was counted. */
  public OptionalInt deletionsBeforeUndone() {
    if (columns.recovered != null && isUndo(columns, row)) {
      // An archive has only the undo rows that counted.
      return OptionalInt.of(Integer.MAX_VALUE);
    }
    return undone == null
        ? OptionalInt.empty()
        : OptionalInt.of(undone.deletionsBefore(position(columns, row).position()));
  }

  /** Records that the current row was counted and is not a duplicate, so that it can be undone. */
  public void noteCounted(long timeMillis, int deletionsBefore) {
    long position = position(columns, row).position();
    long fingerprint =
        RowFingerprint.of(
            position,
            RowFingerprint.ofKey(columns.bytes, columns.keyStart(row), columns.keyLength(row)),
            columns.amount(row),
            timeMillis,
            labelHash(columns.labels(row)),
            RowFingerprint.ofEventId(columns.bytes, idStart, idEnd - idStart));
    partPositions().own.noteCounted(position, fingerprint, deletionsBefore);
  }

  private long labelHash(int number) {
    ReceivedLabels labels = columns.receivedLabels();
    return number == ReceivedLabels.NONE || labels == null
        ? 0
        : labelHashes.computeIfAbsent(number, same -> RowFingerprint.ofLabels(labels.values(same)));
  }

  private PartPositions partPositions() {
    int index = columns.sourceIndex(row) * columns.metricCount() + columns.metricIndex(row);
    PartPositions known = partPositions.get(index);
    if (known == null) {
      Part part = parts.get(columns.sourceIndex(row));
      String metric = columns.metric(columns.metricIndex(row));
      known =
          perMetric
              ? new PartPositions(positions.of(part, metric), positions.shared(part, metric))
              : new PartPositions(positions.of(part, SourcePositions.SHARED), null);
      partPositions.put(index, known);
    }
    return known;
  }

  public static RowPosition position(BatchColumns columns, int row) {
    SourcePart part = columns.sourceParts().get(columns.sourceIndex(row));
    return new RowPosition(
        part.getBasePosition() + columns.positionOffsets.get(row, 0),
        columns.positionOrdinals.get(row, 0));
  }
}
