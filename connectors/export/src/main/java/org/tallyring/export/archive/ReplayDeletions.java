package org.tallyring.export.archive;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Applies an archive's deletions to a replay. Rows that were deleted later are not sent, so only
 * what the target had before this replay is deleted from it. That includes their undo rows, so an
 * event id of a deleted key that the backup has stays a duplicate until it expires.
 *
 * <p>A deletion removes whole keys, and the target does not record which producer counted them. So
 * without permission, each deletion is a dry run, and the replay fails if one matches a key.
 */
final class ReplayDeletions {

  private static final int KEYS_PER_REQUEST = 100;

  private record Prefix(String prefix, String metric) {}

  private final Archive archive;
  private final ArchiveCommit last;
  private final ArchiveCalls cluster;
  private final NamespaceDefinition target;
  private final boolean permitted;
  private final List<String> archivedMetrics;
  private final List<ArchivedChange> deletions;
  private final DeletionHashes hashes;
  private final ListMultimap<String, ArchivedChange> byHash = ArrayListMultimap.create();

  /** By range, the prefix lengths of its deletions; 0 stands for whole keys. */
  private final SetMultimap<Integer, Integer> lengths = HashMultimap.create();

  /** By metric, or by an empty string for all. */
  private final SetMultimap<String, ByteString> unsent = HashMultimap.create();

  private boolean hasDeleted;

  ReplayDeletions(
      Archive archive,
      ArchiveHistory history,
      RowSelection selection,
      ArchiveCalls cluster,
      NamespaceDefinition target,
      boolean permitted) {
    this.archive = archive;
    this.cluster = cluster;
    this.target = target;
    this.permitted = permitted;
    last = history.last();
    hashes = new DeletionHashes(last.getArchive());
    archivedMetrics =
        Stream.concat(
                selection.definition().getMetricsList().stream().map(MetricDefinition::getName),
                selection.definition().getDeletedMetricsMap().keySet().stream())
            .distinct()
            .toList();
    deletions = history.changes(Archive.DELETE_KEYS).stream().filter(selection::includes).toList();
    for (ArchivedChange deletion : deletions) {
      deletion.getHashesList().forEach(hash -> byHash.put(hash, deletion));
      lengths.put(deletion.getRangeId(), deletion.getPrefixLength());
    }
  }

  boolean isDeleted(ArchivedRow row) {
    return isDeletedAfter(row.position(), row);
  }

  private boolean isDeletedAfter(long position, ArchivedRow row) {
    String key = row.key();
    return lengths.get(row.rangeId()).stream()
        .filter(length -> length <= key.length())
        .map(length -> length == 0 ? hashes.ofKey(key) : hashes.ofPrefix(key.substring(0, length)))
        .flatMap(hash -> byHash.get(hash).stream())
        .anyMatch(deletion ->
            deletion.getPosition() > position
                && deletion.getRangeId() == row.rangeId()
                && (deletion.getMetric().isEmpty() || deletion.getMetric().equals(row.metric())));
  }

  /**
   * Repeats the deletions after the highest counted position. No row after them has counted yet, so
   * an interrupted replay can do so again.
   *
   * @param outdated the metrics that have lost all their keys since
   * @param hasBackup whether the target has keys that no replay has counted
   * @return whether it could repeat them all
   */
  boolean apply(long counted, Set<String> outdated, boolean hasBackup) throws IOException {
    SetMultimap<Prefix, Integer> prefixes = HashMultimap.create();
    boolean complete = true;
    for (ArchivedChange deletion :
        Iterables.filter(deletions, each -> each.getPosition() > counted)) {
      complete &=
          !deletion.getPrefix().isEmpty() || deletion.getKeysCount() == deletion.getHashesCount();
      deletion.getKeysList().forEach(key -> add(deletion.getMetric(), key));
      if (!deletion.getPrefix().isEmpty()) {
        prefixes.put(new Prefix(deletion.getPrefix(), deletion.getMetric()), deletion.getRangeId());
      }
    }
    boolean needsKeys = !outdated.isEmpty();
    for (Prefix each : prefixes.keySet()) {
      if (prefixes.get(each).size() == last.getRangesCount()) {
        send(
            each.metric,
            DeleteKeysRequest.newBuilder().setPrefix(ByteString.copyFromUtf8(each.prefix)));
      } else {
        // The other ranges may have counted keys with that prefix since their part of the deletion.
        needsKeys = true;
      }
    }
    if (needsKeys) {
      scan(
          hasBackup ? Long.MAX_VALUE : counted,
          row -> outdated.contains(row.metric()) || isDeletedAfter(counted, row));
    }
    List.copyOf(unsent.keySet()).forEach(this::flush);
    String since = "the source has deleted since the " + (hasBackup ? "backup" : "last replay");
    if (hasDeleted) {
      cluster.notes().accept("deleted the keys that " + since);
    }
    if (!complete) {
      cluster
          .notes()
          .accept(
              "%s no longer names all keys that %s, so the target may still have them. Delete them with `tally key delete`"
                  .formatted(archive.describe(Archive.DELETIONS), since));
    }
    return complete;
  }

  /** The position of the last deletion, if there is one. */
  long lastPosition() {
    return deletions.isEmpty()
        ? ReplayedPositions.NOTHING
        : deletions.get(deletions.size() - 1).getPosition();
  }

  private void scan(long upTo, Predicate<ArchivedRow> isDeleted) throws IOException {
    for (ArchiveHistory.DataFile file :
        Iterables.filter(
            new ArchiveHistory(archive, 1, last).files(), each -> each.start() <= upTo)) {
      try {
        archive.readRows(
            file,
            row -> {
              if (row.position() <= upTo && isDeleted.test(row)) {
                add(row.metric(), row.key());
              }
            });
      } catch (IOException e) {
        throw ConnectorException.failed(
            "cannot read %s, which names keys that the source has deleted: %s. Restore it, or delete from the target the metrics that the source has deleted or restored"
                .formatted(archive.describe(file.name()), e.getMessage()),
            e);
      }
    }
  }

  private void add(String metric, String key) {
    unsent.put(metric, ByteString.copyFromUtf8(key));
    if (unsent.get(metric).size() == KEYS_PER_REQUEST) {
      flush(metric);
    }
  }

  private void flush(String metric) {
    send(metric, DeleteKeysRequest.newBuilder().addAllKeys(unsent.removeAll(metric)));
  }

  /** Spares the target's metrics that are not from the archive. */
  private void send(String metric, DeleteKeysRequest.Builder keys) {
    DeleteKeysRequest request = keys.setNamespace(target.getName()).setDryRun(!permitted).build();
    List<String> affected =
        (metric.isEmpty() ? archivedMetrics : List.of(metric))
            .stream().filter(name -> Namespaces.metric(target, name).isPresent()).toList();
    if (metric.isEmpty() && affected.size() == target.getMetricsCount()) {
      check(cluster.call(admin -> admin.deleteKeys(request)));
    } else {
      affected.forEach(name ->
          check(cluster.call(admin -> admin.deleteMetricKeys(KeyDeletions.from(name, request)))));
    }
    hasDeleted |= permitted && !affected.isEmpty();
  }

  private void check(DeleteKeysResponse matched) {
    if (!permitted && matched.getKeys() > 0) {
      throw ConnectorException.failed(
          "nothing was replayed, because namespace %s has keys that the archive's source has deleted, such as %s. Add --delete-keys to delete them, with all that other producers have counted for them, or replay into a new namespace"
              .formatted(target.getName(), matched.getExamples(0).toStringUtf8()));
    }
  }
}
