package org.tallyring.shardserver.engine.batch;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.CountedPart;
import org.tallyring.shardserver.engine.deduplication.PartPosition;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Part;
import org.tallyring.topology.source.RowFingerprint;

/** A cursor over the positions that the rows of a batch have in their sources. */
public final class PositionColumn {

  private final BatchColumns columns;
  private final SourcePositions positions;
  private final boolean perMetric;
  private final List<Part> parts;

  /** By part and metric of the batch, looked up at the first row of each. */
  private final Map<Integer, Marks> marks = new HashMap<>();

  /** The hashes of the batch's sets of labels, by their numbers. */
  private final Map<Integer, Long> labelHashes = new HashMap<>();

  private int row = -1;
  private int idStart;
  private int idEnd;

  /** Set while the current row takes one back. */
  private @Nullable CountedPart undone;

  private record Marks(PartPosition own, @Nullable PartPosition shared) {}

  /**
   * The positions of a batch that passed {@link BatchValidator}.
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

  /** The parts of sources that a batch was read from. */
  public static List<Part> parts(BatchColumns columns) {
    return columns.sourceParts().stream()
        .map(part -> new Part(part.getSource(), part.getPart()))
        .toList();
  }

  /**
   * Goes to the next row, which counts from here on. A row that takes one back counts once, too.
   *
   * @param keys where its key is
   * @return whether it counted before
   */
  public boolean nextIsCounted(byte[] keys, int start, int length) {
    row++;
    long position = position(columns, row);
    Marks known = marks();
    idStart = idEnd;
    idEnd += EventIdColumn.isIn(columns) ? columns.eventIdLength(row) : 0;
    undone = null;
    if (isUndo(columns, row)) {
      undone = known.own.undo(position);
      return undone == null;
    }
    if (position <= known.own.of(keys, start, length)
        || (known.shared != null && position <= known.shared.of(keys, start, length))) {
      return true;
    }
    known.own.advance(position);
    return false;
  }

  /** Whether some rows of a batch take others back. */
  public static boolean hasUndo(BatchColumns columns) {
    return columns.sourceParts().stream().anyMatch(SourcePart::getUndo);
  }

  static boolean isUndo(BatchColumns columns, int row) {
    return isIn(columns) && columns.sourceParts().get(columns.sourceIndex(row)).getUndo();
  }

  /**
   * If the current row takes one back, the number of deletions of keys before that one was counted.
   */
  public OptionalInt deletionsBeforeUndone() {
    return undone == null
        ? OptionalInt.empty()
        : OptionalInt.of(undone.deletionsBefore(position(columns, row)));
  }

  /** Notes that the current row is no duplicate of any kind, so that it can be taken back. */
  public void noteCounted(long timeMillis, int deletionsBefore) {
    long position = position(columns, row);
    long fingerprint =
        RowFingerprint.of(
            position,
            RowFingerprint.ofKey(columns.bytes, columns.keyStart(row), columns.keyLength(row)),
            columns.amount(row),
            timeMillis,
            labelHash(columns.labels(row)),
            RowFingerprint.ofEventId(columns.bytes, idStart, idEnd - idStart));
    marks().own.noteCounted(position, fingerprint, deletionsBefore);
  }

  private long labelHash(int number) {
    ReceivedLabels labels = columns.receivedLabels();
    return number == ReceivedLabels.NONE || labels == null
        ? 0
        : labelHashes.computeIfAbsent(number, same -> RowFingerprint.ofLabels(labels.values(same)));
  }

  private Marks marks() {
    int index = columns.sourceIndex(row) * columns.metricCount() + columns.metricIndex(row);
    Marks known = marks.get(index);
    if (known == null) {
      Part part = parts.get(columns.sourceIndex(row));
      String metric = columns.metric(columns.metricIndex(row));
      known =
          perMetric
              ? new Marks(positions.of(part, metric), positions.shared(part, metric))
              : new Marks(positions.of(part, SourcePositions.SHARED), null);
      marks.put(index, known);
    }
    return known;
  }

  /** The position of a row. */
  static long position(BatchColumns columns, int row) {
    SourcePart part = columns.sourceParts().get(columns.sourceIndex(row));
    return part.getBasePosition() + columns.positionOffsets.get(row, 0);
  }
}
