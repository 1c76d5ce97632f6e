package org.tallyring.export.archive;

import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.SourceOrigin;

/**
 * Finds the event ids that a backup has, and that an undo may have released since.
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

  /** Whether there are none, so that no file has to be read for them. */
  boolean isEmpty() {
    return undoneSources.isEmpty();
  }

  /** Whether a row is evidence that its id is one of them. */
  boolean isNamedBy(ArchivedRow row) {
    return row.isUndo()
        ? !isEmpty() && deletions.isDeleted(row)
        : isOfUndoneSource(row) && selection.isRestored(row);
  }

  /**
   * Whether a row's id can be one of them without such evidence. An undo has no rows for keys that
   * were deleted or had expired, and the archive may lack the original rows.
   */
  boolean mayInclude(ArchivedRow row) {
    return isOfUndoneSource(row)
        && (selection.definition().hasKeyTtlMillis() || deletions.isEverDeleted(row));
  }

  private boolean isOfUndoneSource(ArchivedRow row) {
    return undoneSources.contains(row.origin().getSource());
  }
}
