package org.tallyring.export.archive;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.ArchivedChange;

/**
 * Recognizes the uids that have only what an earlier recovery from this archive gave them. Such an
 * attempt may have omitted rows, so a later one must follow the original instead.
 */
final class RecoveryAttempts {

  private final Archive archive;
  private final ArchiveHistory history;
  private final String source;

  RecoveryAttempts(Archive archive, ArchiveHistory history) {
    this.archive = archive;
    this.history = history;
    source = ArchiveReplay.sourceOf(history.last());
  }

  boolean isCopy(ArchivedRow row) {
    return row.source().startsWith(source);
  }

  /** A recovery repeats deletions before it counts, so one after a row is the uid's own. */
  boolean hasOwnChanges(long uid) {
    Map<Integer, Long> lastDeletions = new HashMap<>();
    Set<String> hashes = new HashSet<>();
    Set<String> prefixes = new HashSet<>();
    for (ArchivedChange deletion : history.changes(Archive.DELETE_KEYS)) {
      if (deletion.getNamespaceUid() != uid) {
        hashes.addAll(deletion.getHashesList());
        prefixes.add(deletion.getPrefix());
      }
    }
    for (ArchivedChange deletion : history.changes(Archive.DELETE_KEYS)) {
      if (deletion.getNamespaceUid() == uid) {
        if (!isCovered(deletion, hashes, prefixes)) {
          return true;
        }
        lastDeletions.put(deletion.getRangeId(), deletion.getPosition());
      }
    }
    AtomicBoolean found = new AtomicBoolean();
    for (ArchiveHistory.DataFile file : history.files()) {
      if (!found.get() && file.summary().getNamespaceUidsList().contains(uid)) {
        try {
          archive.readRows(
              file,
              row -> {
                if (row.namespaceUid() == uid
                    && (!isCopy(row)
                        || row.position() < lastDeletions.getOrDefault(row.rangeId(), 0L))) {
                  found.set(true);
                }
              });
        } catch (IOException e) {
          throw ArchiveReplay.unreadable(archive.describe(file.name()), e);
        }
      }
    }
    return found.get();
  }

  private boolean isCovered(ArchivedChange deletion, Set<String> hashes, Set<String> prefixes) {
    Predicate<String> hasPrefix =
        text -> prefixes.stream().anyMatch(prefix -> !prefix.isEmpty() && text.startsWith(prefix));
    DeletionHashes hash = new DeletionHashes(history.last().getArchive());
    Set<String> uncovered = new HashSet<>(deletion.getHashesList());
    deletion.getKeysList().stream().filter(hasPrefix).map(hash::ofKey).forEach(uncovered::remove);
    return hasPrefix.test(deletion.getPrefix()) || hashes.containsAll(uncovered);
  }
}
