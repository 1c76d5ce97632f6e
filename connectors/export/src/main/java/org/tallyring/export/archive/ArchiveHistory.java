package org.tallyring.export.archive;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.internal.v1.RowSummary;
import org.tallyring.proto.v1.NamespaceDefinition;

/** The files and changes of an archive, from one commit to the last. */
final class ArchiveHistory {

  /**
   * A data file.
   *
   * @param start the first position of its commit
   * @param lastRow the position of its last row
   * @param isLast whether it belongs to the last commit
   */
  record DataFile(
      String name,
      String pendingName,
      long start,
      long lastRow,
      long rows,
      RowSummary summary,
      boolean isLast) {}

  private final List<DataFile> files = new ArrayList<>();
  private final List<ArchivedChange> changes = new ArrayList<>();
  private final Map<Long, NamespaceDefinition> definitions = new HashMap<>();
  private final ArchiveCommit last;
  private boolean lacksJournalPositions;
  private boolean lacksOrigins;

  ArchiveHistory(Archive archive, long first, ArchiveCommit last) throws IOException {
    this.last = last;
    for (long number = first; number < last.getNumber(); number++) {
      add(archive.read(number));
    }
    add(last);
  }

  private void add(ArchiveCommit commit) {
    if (!commit.getFile().isEmpty()) {
      long lastRow = commit.getNextPosition() - 1;
      for (ArchivedChange change : Lists.reverse(commit.getChangesList())) {
        lastRow -= change.getPosition() == lastRow ? 1 : 0;
      }
      files.add(
          new DataFile(
              commit.getFile(),
              commit.getPendingFile(),
              commit.getNextPosition() - commit.getRows() - commit.getChangesCount(),
              lastRow,
              commit.getRows(),
              commit.hasSummary()
                  ? commit.getSummary()
                  : RowSummary.newBuilder()
                      .setMinEventMillis(Long.MIN_VALUE)
                      .setMaxEventMillis(Long.MAX_VALUE)
                      .build(),
              commit.getNumber() == last.getNumber()));
    }
    lacksJournalPositions |=
        !commit.hasSummary() && commit.getRows() + commit.getChangesCount() > 0;
    lacksOrigins |= commit.getRows() > 0 && !commit.getSummary().getHasOrigins();
    changes.addAll(commit.getChangesList());
    definitions.put(commit.getNamespace().getUid(), commit.getNamespace());
  }

  /** The first commit that can have rows which were accepted at a time or later. */
  static long firstSince(Archive archive, ArchiveCommit last, long millis) throws IOException {
    return archive.search(
        last.getNumber(),
        commit ->
            commit.getRangesList().stream().anyMatch(range -> range.getUntilMillis() >= millis));
  }

  ArchiveCommit last() {
    return last;
  }

  /** The latest definition of each uid that the exporter has seen. */
  Map<Long, NamespaceDefinition> definitions() {
    return definitions;
  }

  List<DataFile> files() {
    return files;
  }

  List<ArchivedChange> changes(String kind) {
    return changes.stream().filter(change -> change.getKind().equals(kind)).toList();
  }

  /** Whether 0.6.0 has written some of it. */
  boolean lacksJournalPositions() {
    return lacksJournalPositions;
  }

  /** Whether a release before 0.8.0 has written some of its rows. */
  boolean lacksOrigins() {
    return lacksOrigins;
  }

  /** Describes the time before the archive, and the time of its gaps. */
  static List<String> gaps(List<ArchivedChange> changes) {
    List<ArchivedChange> gaps =
        changes.stream().filter(change -> change.getKind().equals(Archive.GAP)).toList();
    RangeSet<Instant> missing = TreeRangeSet.create();
    gaps.forEach(gap ->
        missing.add(
            gap.getFrom().isEmpty()
                ? Range.atMost(Instant.parse(gap.getTime()))
                : Range.encloseAll(
                    List.of(Instant.parse(gap.getFrom()), Instant.parse(gap.getTime())))));
    return missing.asRanges().stream()
        .map(time ->
            "the archive lacks any increments and deletions that were accepted "
                + (time.hasLowerBound() ? "from " + time.lowerEndpoint() + " to " : "before ")
                + time.upperEndpoint())
        .toList();
  }
}
