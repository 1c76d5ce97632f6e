package org.tallyring.export.archive;

import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.SourceOrigin;

/**
 * Finds the event ids of deleted keys that a backup has, and that an undo may have released since.
 *
 * <p>A recovery cannot repeat the undo of a deleted key's rows, so its target would drop a later
 * event with such an id as a duplicate.
 */
final class ReleasedIds {

  private final RowSelection selection;
  private final ReplayDeletions deletions;
  private final Set<String> undoneSources;

  ReleasedIds(RowSelection selection, ReplayDeletions deletions) {
    this.selection = selection;
    this.deletions = deletions;
    undoneSources =
        selection.positionChanges().stream()
            .map(ArchivedChange::getOrigin)
            .filter(SourceOrigin::getUndone)
            .map(SourceOrigin::getSource)
            .collect(Collectors.toSet());
  }

  /** No row after this position is {@linkplain #isNamedBy evidence}. */
  long lastPosition() {
    return undoneSources.isEmpty() ? ReplayedPositions.NOTHING : deletions.lastPosition();
  }

  /** Whether a row is evidence that its id is one of them. */
  boolean isNamedBy(ArchivedRow row) {
    return row.position() <= lastPosition()
        && (row.isUndo() || selection.isRestored(row))
        && deletions.isDeleted(row);
  }

  /**
   * Whether a row's id can be one of them without such evidence. An undo that follows a deletion
   * has no rows, and the archive may lack the original ones.
   */
  boolean mayInclude(ArchivedRow row) {
    return undoneSources.contains(row.origin().getSource()) && deletions.isEverDeleted(row);
  }
}
