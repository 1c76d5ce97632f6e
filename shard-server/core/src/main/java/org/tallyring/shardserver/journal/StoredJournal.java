package org.tallyring.shardserver.journal;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.RangeRecord;

/**
 * A point-in-time view of a range's journal, readable while the owner keeps writing. Supports one
 * caller and one request at a time.
 *
 * <p>Unless the reader holds a {@link RangeJournal#pin}, the owner may delete segments and
 * snapshots meanwhile, and reading them fails.
 */
public interface StoredJournal extends AutoCloseable {

  /** The position before the first retained entry; {@link Position#START} if none was dropped. */
  Position beginning();

  /** The record that this view reads. */
  RangeRecord record();

  /** The positions of the stored snapshots, newest first. */
  List<Position> snapshots();

  /** Reads the chunks of the snapshot at a position. */
  CompletableFuture<List<byte[]>> snapshot(Position position);

  /**
   * Reads the next batch of entries, including segment headers. The batch is empty only at the end.
   *
   * <p>Fails if an entry is unreadable, has expired or is in a segment unknown to this view. Also
   * fails briefly after a roll, until the previous segment is closed.
   *
   * @param position the position to resume after
   * @param upTo the last entry to read; it must be acknowledged, because the reader cannot
   *     distinguish unacknowledged entries
   */
  CompletableFuture<List<StoredEntry>> after(Position position, Position upTo);

  @Override
  void close();
}
