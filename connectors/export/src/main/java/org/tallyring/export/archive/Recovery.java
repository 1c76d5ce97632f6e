package org.tallyring.export.archive;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreOrigin;

/**
 * Selects the rows that a restored namespace lacks. Not thread-safe.
 *
 * <p>Each restore branches a new uid off an earlier one, at the cut of its backup. A recovery
 * follows one path through that tree, from the target's cut to the latest uid that has counted
 * anything of its own. So it rebuilds counts that once existed, and never adds up two branches,
 * which may both have an event.
 */
final class Recovery implements RowSelection {

  private static final Comparator<JournalPosition> ORDER =
      Comparator.comparingLong(JournalPosition::getSegment)
          .thenComparingLong(JournalPosition::getEntry)
          .thenComparingInt(JournalPosition::getPart);
  private static final String ADVICE =
      "Nothing was counted. Restore a later backup, or recount into another namespace with --create";

  private final NamespaceDefinition target;
  private final RestoreOrigin origin;
  private final List<JournalPosition> cut;
  private final ArchiveReplay.Settings settings;
  private final ArchiveHistory history;

  /** Whether the backup has positions in the journals that the archive has read. */
  private final boolean isComparable;

  /** By uid, the cut at which the path leaves it for the next. */
  private final Map<Long, List<JournalPosition>> path = new HashMap<>();

  private final long lastUid;
  private final RecoveryAttempts attempts;
  private final RecoveredSources sources;

  /** The sources that were undone after the end. They are recovered as they were at the end. */
  private final Set<String> undoneLater = new HashSet<>();

  private long discarded;

  /** Fails unless the archive can tell what the target has. */
  Recovery(
      Archive archive,
      ArchiveCommit last,
      NamespaceDefinition target,
      ArchiveReplay.Settings settings)
      throws IOException {
    this.target = target;
    this.settings = settings;
    origin = target.getRestoredFrom();
    cut = Lineage.positions(origin.getCut());
    if (!target.hasRestoredFrom() && target.getReplacesUid() == 0) {
      throw ConnectorException.invalid(
          "--namespace",
          target.getName(),
          "another namespace, because this one has already counted the archive's increments");
    }
    if (cut.isEmpty()) {
      throw unknown(
          "its backup or restore recorded no journal positions, which takes 0.7.0, storage format 7 and at most "
              + Lineage.MAX_RANGES
              + " ranges");
    }
    isComparable =
        origin.getCut().getClusterId().equals(last.getClusterId())
            && origin.getNamespace().equals(last.getNamespace().getName())
            && last.getNamespaceUidsList().contains(origin.getUids(0))
            && cut.size() == last.getRangesCount();
    history =
        new ArchiveHistory(
            archive,
            isComparable
                ? archive.search(
                    last.getNumber(),
                    commit ->
                        !isWithin(
                            Lists.transform(
                                commit.getRangesList(), range -> range.getNext().getEntry()),
                            cut))
                : 1,
            last);
    if (history.lacksJournalPositions()) {
      throw unknown(
          "tally 0.6.0 has archived increments since its backup, without their journal positions");
    }
    attempts = new RecoveryAttempts(archive, history);
    lastUid = choosePath();
    history.changes(Archive.SOURCE_POSITION).stream()
        .filter(
            change -> change.getOrigin().getUndone() && isOnPath(change) && !isBeforeEnd(change))
        .forEach(change -> undoneLater.add(change.getOrigin().getSource()));
    sources =
        new RecoveredSources(
            ArchiveReplay.sourceOf(last),
            !history.lacksOrigins() && gaps().isEmpty(),
            settings.withSources());
  }

  private ConnectorException unknown(String reason) {
    return ConnectorException.failed(
        "cannot tell which of the archive's increments namespace %s has: %s. %s"
            .formatted(target.getName(), reason, ADVICE));
  }

  private static boolean isWithin(List<JournalPosition> inner, List<JournalPosition> outer) {
    return inner.size() == outer.size()
        && IntStream.range(0, inner.size())
            .allMatch(range -> ORDER.compare(inner.get(range), outer.get(range)) <= 0);
  }

  /** Fills the path, and returns its last uid. */
  private long choosePath() {
    Set<Long> used = new HashSet<>();
    history.files().forEach(file -> used.addAll(file.summary().getNamespaceUidsList()));
    history.changes(Archive.DELETE_KEYS).forEach(change -> used.add(change.getNamespaceUid()));
    used.remove(target.getUid());
    Map<Long, RestoreOrigin> origins = new LinkedHashMap<>();
    for (ArchivedChange restore : history.changes(Archive.RESTORE)) {
      if (!isBeforeEnd(restore)) {
        used.remove(restore.getNamespaceUid());
      }
      if (restore.hasRestoredFrom()) {
        origins.put(restore.getNamespaceUid(), restore.getRestoredFrom());
      }
    }
    history
        .definitions()
        .forEach((uid, definition) -> origins.putIfAbsent(uid, definition.getRestoredFrom()));
    for (long uid : Lists.reverse(List.copyOf(origins.keySet()))) {
      if (uid != origin.getUids(0)
          && used.contains(uid)
          && traceBack(uid, origins)
          && attempts.hasOwnChanges(uid)) {
        return uid;
      }
      path.clear();
    }
    if (!isComparable) {
      throw unknown("the archive does not cover the namespace of which its backup was taken");
    }
    return origin.getUids(0);
  }

  /** Whether a uid descends from the counts that the target started with. */
  private boolean traceBack(long uid, Map<Long, RestoreOrigin> origins) {
    RestoreOrigin parent = origins.getOrDefault(uid, RestoreOrigin.getDefaultInstance());
    if (!parent.hasCut()) {
      return false;
    }
    List<JournalPosition> branch = Lineage.positions(parent.getCut());
    path.put(parent.getUids(0), branch);
    if (parent.getUids(0) != origin.getUids(0)) {
      return traceBack(parent.getUids(0), origins);
    }
    return isComparable ? isWithin(cut, branch) : cut.equals(branch);
  }

  private boolean isBeforeEnd(ArchivedChange change) {
    return Instant.parse(change.getTime()).toEpochMilli() < settings.period().endMillis();
  }

  private boolean isInBackup(long uid, int range, JournalPosition entry) {
    return uid == origin.getUids(0) && ORDER.compare(entry, cut.get(range)) <= 0;
  }

  private boolean isOnPath(long uid, int range, JournalPosition entry) {
    List<JournalPosition> branch = path.get(uid);
    return !isInBackup(uid, range, entry)
        && (branch == null ? uid == lastUid : ORDER.compare(entry, branch.get(range)) <= 0);
  }

  private boolean isOnPath(ArchivedChange change) {
    return isOnPath(change.getNamespaceUid(), change.getRangeId(), change.getEntry());
  }

  ArchiveHistory history() {
    return history;
  }

  @Override
  public String name() {
    return lastUid + (sources.areForced() ? "+sources" : "");
  }

  @Override
  public NamespaceDefinition definition() {
    return history.definitions().getOrDefault(lastUid, history.last().getNamespace());
  }

  @Override
  public boolean isRestored(ArchivedRow row) {
    return row.namespaceUid() == target.getUid()
        || isInBackup(row.namespaceUid(), row.rangeId(), row.entry());
  }

  @Override
  public boolean includes(ArchivedRow row, boolean isInPeriod) {
    if (!isOnPath(row.namespaceUid(), row.rangeId(), row.entry())) {
      boolean isLost =
          origin.getUidsList().indexOf(row.namespaceUid()) <= 0 && !attempts.isCopy(row);
      discarded += isInPeriod && isLost ? 1 : 0;
      return false;
    }
    if (undoneLater.contains(row.source())
        && row.acceptedAt().toEpochMilli() >= settings.period().endMillis()) {
      return false;
    }
    return sources.includes(row, isInPeriod) && isOfTargetMetric(row);
  }

  /** The rows of a deleted metric count only if the target still has that metric. */
  private boolean isOfTargetMetric(ArchivedRow row) {
    return row.metricVersion() >= definition().getDeletedMetricsOrDefault(row.metric(), 0)
        || (Namespaces.metric(target, row.metric()).isPresent()
            && row.metricVersion() >= target.getDeletedMetricsOrDefault(row.metric(), 0));
  }

  @Override
  public List<ArchivedChange> positionChanges() {
    return history.changes(Archive.SOURCE_POSITION).stream()
        .filter(change -> isOnPath(change) && isBeforeEnd(change) && sources.areRecovered())
        .toList();
  }

  @Override
  public boolean includes(ArchivedChange deletion) {
    return isOnPath(deletion) && isBeforeEnd(deletion);
  }

  private List<String> gaps() {
    return ArchiveHistory.gaps(
        history.changes(Archive.GAP).stream()
            .filter(gap ->
                !isComparable || ORDER.compare(gap.getEntry(), cut.get(gap.getRangeId())) > 0)
            .toList());
  }

  /** Whether the target lacks increments that no option has excluded. */
  boolean omitsRows() {
    return !gaps().isEmpty() || sources.omitsRows();
  }

  @Override
  public List<String> omissions() {
    List<String> omissions = new ArrayList<>(gaps());
    history.changes(Archive.DELETE_METRIC).stream()
        .filter(deletion -> Namespaces.metric(target, deletion.getMetric()).isPresent())
        .forEach(deletion ->
            omissions.add(
                "metric %s was deleted by %s, which a recovery does not repeat"
                    .formatted(deletion.getMetric(), deletion.getTime())));
    if (discarded > 0) {
      omissions.add(
          "skipped %d increments that another restore discarded, or that followed the restore of an earlier backup"
              .formatted(discarded));
    }
    omissions.addAll(sources.omissions());
    return omissions;
  }
}
