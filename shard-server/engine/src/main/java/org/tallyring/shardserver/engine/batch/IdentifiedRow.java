package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.shardserver.engine.deduplication.EventId;

/**
 * A batch row that has an event id.
 *
 * @param row the row's index
 * @param payload see {@link EventIdColumn#payload}
 */
public record IdentifiedRow(int row, ByteString key, EventId id, long payload) {

  /**
   * Returns the rows with event ids, in order. The batch must have passed {@link BatchValidator}.
   */
  public static List<IdentifiedRow> of(BatchColumns columns) {
    if (!EventIdColumn.isIn(columns)) {
      return List.of();
    }
    List<IdentifiedRow> rows = new ArrayList<>(columns.rows());
    EventIdColumn ids = new EventIdColumn(columns);
    for (int row = 0; row < columns.rows(); row++) {
      EventId id = ids.next();
      // An undo row reuses the original row's id with another delta, which is not a conflict.
      if (id != null && !PositionColumn.isUndo(columns, row)) {
        rows.add(new IdentifiedRow(row, columns.key(row), id, ids.payload()));
      }
    }
    return rows;
  }
}
