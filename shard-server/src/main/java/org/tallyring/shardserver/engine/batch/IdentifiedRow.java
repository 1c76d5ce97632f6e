package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.shardserver.engine.deduplication.EventId;

/**
 * A row of a batch that has an event id.
 *
 * @param row its index
 * @param key its key
 * @param id the id
 * @param payload a hash of what rows with this key and id have in common unless they contradict
 *     each other
 */
public record IdentifiedRow(int row, ByteString key, EventId id, long payload) {

  /** All of them, rising; of a batch that passed {@link BatchValidator}. */
  public static List<IdentifiedRow> of(BatchColumns columns) {
    if (!EventIdColumn.isIn(columns)) {
      return List.of();
    }
    List<IdentifiedRow> rows = new ArrayList<>(columns.rows());
    EventIdColumn ids = new EventIdColumn(columns);
    for (int row = 0; row < columns.rows(); row++) {
      EventId id = ids.next();
      // A row that takes one back has its id with another delta, and contradicts nothing.
      if (id != null && !PositionColumn.isUndo(columns, row)) {
        rows.add(new IdentifiedRow(row, columns.key(row), id, ids.payload()));
      }
    }
    return rows;
  }
}
