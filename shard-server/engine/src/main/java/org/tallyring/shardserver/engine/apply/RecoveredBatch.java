package org.tallyring.shardserver.engine.apply;

import java.util.BitSet;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.RecoveredPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.PositionColumn;
import org.tallyring.shardserver.engine.deduplication.PartPosition;
import org.tallyring.shardserver.engine.deduplication.RowPosition;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Part;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.time.JournalTime;

/**
 * Applies what sets a batch from an archive apart: it restores the source positions of the rows,
 * and keeps the rows of a wrong clock from expiring anything. {@link #begin} precedes the rows, and
 * {@link #end} follows them.
 */
final class RecoveredBatch {

  private final NamespaceCounts namespace;
  private final BatchColumns columns;
  private final RecoveredOrigins recovered;
  private final JournalTime time;
  private final Part archive;
  private final BitSet alreadyRead = new BitSet();

  /** The watermark without the rows that are ahead of the clock; the maximum if there are none. */
  private long watermarkMillis = Long.MAX_VALUE;

  RecoveredBatch(NamespaceCounts namespace, BatchColumns columns, RecoveredOrigins recovered) {
    this.namespace = namespace;
    this.columns = columns;
    this.recovered = recovered;
    time = namespace.history().time();
    archive = PositionColumn.parts(columns).get(0);
  }

  void begin(AcceptedBatch accepted) {
    recovered.getPositionsList().forEach(this::restore);
    long limit = time.millis() + BatchValidator.MAX_AHEAD_MILLIS;
    if (columns.highestTimeMillis(accepted) > limit) {
      long highest = namespace.retention().watermarkMillis();
      for (int row = 0; row < columns.rows(); row++) {
        long millis = columns.baseTimeMillis(accepted) + columns.timeOffsetMillis(row);
        highest = millis > limit ? highest : Math.max(highest, millis);
      }
      watermarkMillis = highest == Long.MIN_VALUE ? time.millis() : highest;
      time.capExpiry(watermarkMillis);
    }
  }

  private void restore(RecoveredPosition entry) {
    SourceOrigin origin = recovered.getOrigins(entry.getOrigin());
    if (origin.getSource().isEmpty() || inArchive(entry).hasPassed(archivePosition(entry))) {
      return;
    }
    RowPosition position = new RowPosition(entry.getPosition(), entry.getOrdinal());
    if (!namespace.sources().recover(origin, position) && entry.hasRow()) {
      alreadyRead.set(entry.getRow());
    }
  }

  private RowPosition archivePosition(RecoveredPosition entry) {
    return entry.hasRow()
        ? PositionColumn.position(columns, entry.getRow())
        : new RowPosition(entry.getArchivePosition(), 0);
  }

  private PartPosition inArchive(RecoveredPosition entry) {
    return namespace.sources().of(archive, recovered.getOrigins(entry.getOrigin()).getMetric());
  }

  /** Whether a reader of a row's source has counted the row again since the restore. */
  boolean isAlreadyRead(int row) {
    return alreadyRead.get(row);
  }

  void end() {
    for (RecoveredPosition entry : recovered.getPositionsList()) {
      inArchive(entry).advance(archivePosition(entry));
    }
    if (watermarkMillis != Long.MAX_VALUE) {
      time.capExpiry(Long.MAX_VALUE);
      namespace.retention().lowerWatermark(watermarkMillis);
    }
  }
}
