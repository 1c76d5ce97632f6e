package org.tallyring.export.archive;

import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.SourceOrigin;

/**
 * Finds the event ids that a backup has, and that an undo may have released since.
 *
 * <p>A recovery cannot repeat the undo of a deleted or expired key's rows, so its target would drop
 * a later event with such an id as a duplicate. The evidence is in archived rows; {@link
 * RecoverySink} reports the events for which those are missing.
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

  /** Whether there are none, because nothing was undone. */
  boolean isEmpty() {
    return undoneSources.isEmpty();
  }

  /** Whether a row is evidence that its id is one of them. */
  boolean areNamedBy(ArchivedRow row) {
    return row.isUndo()
        ? !isEmpty() && deletions.isDeleted(row)
        : undoneSources.contains(row.origin().getSource()) && selection.isRestored(row);
  }
}
