package org.tallyring.export.archive;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * What the commits of an archive say about its rows: their files, and which of them were deleted
 * later.
 */
final class ArchiveHistory {

  /** The position of a deletion that has not happened. */
  static final long NEVER = Long.MAX_VALUE;

  /** A data file, whose rows have a position of at least {@code start}. */
  record DataFile(String name, String pendingName, long start, long rows) {}

  private final List<DataFile> files = new ArrayList<>();
  private final List<ArchivedChange> others = new ArrayList<>();
  private final ListMultimap<String, ArchivedChange> deletionsByKey = ArrayListMultimap.create();
  private final ListMultimap<Integer, ArchivedChange> prefixesByRange = ArrayListMultimap.create();

  /**
   * The definitions that replaced the namespace or deleted a metric, by the first position of their
   * commit.
   */
  private final NavigableMap<Long, NamespaceDefinition> definitions = new TreeMap<>();

  private ArchiveCommit last = ArchiveCommit.getDefaultInstance();
  private long lastDeletion;

  /** Adds the next commit. */
  void add(ArchiveCommit commit) {
    long start = last.getNextPosition();
    if (!commit.getFile().isEmpty()) {
      files.add(new DataFile(commit.getFile(), commit.getPendingFile(), start, commit.getRows()));
    }
    if (commit.getNamespace().getUid() != namespace().getUid()
        || !commit
            .getNamespace()
            .getDeletedMetricsMap()
            .equals(namespace().getDeletedMetricsMap())) {
      definitions.put(start, commit.getNamespace());
      lastDeletion = start;
    }
    for (ArchivedChange change : commit.getChangesList()) {
      change.getKeysList().forEach(key -> deletionsByKey.put(key, change));
      if (!change.getPrefix().isEmpty()) {
        prefixesByRange.put(change.getRangeId(), change);
      }
      if (change.getKind().equals(Archive.DELETE_KEYS)) {
        lastDeletion = change.getPosition();
      } else {
        others.add(change);
      }
    }
    last = commit;
  }

  String id() {
    return last.getArchive();
  }

  NamespaceDefinition namespace() {
    return last.getNamespace();
  }

  List<DataFile> files() {
    return files;
  }

  /** The position of the latest deletion of any kind. */
  long lastDeletion() {
    return lastDeletion;
  }

  /** The position from which a row no longer counts, or {@link #NEVER}. */
  long deletedAt(ArchivedRow row) {
    long position = NEVER;
    for (Map.Entry<Long, NamespaceDefinition> each : definitions.descendingMap().entrySet()) {
      if (each.getValue().getUid() == row.namespaceUid()
          && each.getValue().getDeletedMetricsOrDefault(row.metric(), 0) <= row.metricVersion()) {
        break;
      }
      position = each.getKey();
    }
    for (ArchivedChange deletion :
        Iterables.concat(
            deletionsByKey.get(row.key()),
            Iterables.filter(
                prefixesByRange.get(row.rangeId()),
                each -> row.key().startsWith(each.getPrefix())))) {
      if (deletion.getPosition() > row.position()
          && deletion.getRangeId() == row.rangeId()
          && deletion.getNamespaceUid() == row.namespaceUid()
          && (deletion.getMetric().isEmpty() || deletion.getMetric().equals(row.metric()))) {
        position = Math.min(position, deletion.getPosition());
      }
    }
    return position;
  }

  /** Says which counts of the namespace the rows do not add up to. */
  List<String> omissions() {
    List<String> omissions = new ArrayList<>(gaps(others));
    others.stream()
        .filter(
            change ->
                change.getKind().equals(Archive.RESTORE)
                    && change.getNamespaceUid() == namespace().getUid())
        .findFirst()
        .ifPresent(
            restore ->
                omissions.add(
                    "a restore replaced the counts at "
                        + restore.getTime()
                        + ". The archive lacks the restored counts, so only later increments are counted"));
    return omissions;
  }

  /** Describes the time before the archive, and the time of its gaps. */
  static List<String> gaps(List<ArchivedChange> changes) {
    List<ArchivedChange> gaps =
        changes.stream().filter(change -> change.getKind().equals(Archive.GAP)).toList();
    RangeSet<Instant> missing = TreeRangeSet.create();
    gaps.forEach(
        gap ->
            missing.add(
                gap.getFrom().isEmpty()
                    ? Range.atMost(Instant.parse(gap.getTime()))
                    : Range.encloseAll(
                        List.of(Instant.parse(gap.getFrom()), Instant.parse(gap.getTime())))));
    return missing.asRanges().stream()
        .map(
            time ->
                "the archive lacks any increments and deletions that were accepted "
                    + (time.hasLowerBound() ? "from " + time.lowerEndpoint() + " to " : "before ")
                    + time.upperEndpoint())
        .toList();
  }
}
