package org.tallyring.export.archive;

import java.io.IOException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.tallyring.client.TallyringException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.files.Rejections;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayTarget;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.storage.ObjectStore;

/**
 * Counts the rows of an archive in a namespace, once, by their positions: as a {@link Recovery} if
 * the namespace is of the archive's lineage, and otherwise as a {@link Recount}. Runs once.
 */
public final class ArchiveReplay {

  /** More than an event time can be ahead of its acceptance. */
  private static final long MAX_LEAD_MILLIS = 3_600_000;

  /**
   * The options of a replay.
   *
   * @param withSources whether a recovery includes the rows of sources even if the archive lacks
   *     some of their positions
   * @param deletesKeys whether the replay may delete keys from the target
   */
  public record Settings(ReplayPeriod period, boolean withSources, boolean deletesKeys) {}

  /**
   * What is left to do.
   *
   * @param complete the position up to which whole files have counted
   * @param outdated the metrics whose counted rows the source has since deleted or replaced
   */
  private record Work(
      ArchiveHistory history,
      RowSelection selection,
      long targetUid,
      String source,
      ReplayedPositions positions,
      long complete,
      Set<String> outdated) {}

  private final Archive archive;
  private final ArchiveCommit last;
  private final ReplayTarget target;
  private final Settings settings;
  private final Rejections rejections;
  private final BiConsumer<Long, Long> progress;
  private long read;
  private long restored;
  private long leftOut;
  private boolean omittedRows;

  /**
   * Reads the last commit of an archive.
   *
   * @param settings takes the time zone of the archived namespace
   * @param progress takes the number of rows that are read, and of those to read
   */
  public ArchiveReplay(
      ObjectStore store,
      ReplayTarget target,
      Function<ZoneId, Settings> settings,
      Rejections rejections,
      BiConsumer<Long, Long> progress)
      throws IOException {
    archive = new Archive(store);
    long commits = archive.lastNumber();
    if (commits == 0) {
      throw ConnectorException.invalid(
          "FILE", archive.describe(""), "the archive of `tally export --events`");
    }
    last = archive.read(commits);
    this.target = target;
    // An archive has the name of the zone, but not its rules.
    String zone = last.getNamespace().getTimeZone().getName();
    this.settings = settings.apply(zone.isEmpty() ? ZoneOffset.UTC : ZoneId.of(zone));
    this.rejections = rejections;
    this.progress = progress;
  }

  static String sourceOf(ArchiveCommit commit) {
    return "archive:" + commit.getArchive();
  }

  public Replay.Totals run() throws IOException {
    try (ServerConnection connection = target.connection()) {
      ArchiveCalls cluster = new ArchiveCalls(connection, target.deadline(), target.notes());
      cluster.connect();
      NamespaceDefinition existing =
          cluster
              .findDefinition(target.namespace())
              .orElse(NamespaceDefinition.getDefaultInstance());
      boolean recovers = Lineage.continues(existing, last.getNamespaceUidsList());
      Work work = recovers ? recovery(cluster, existing) : recount(cluster, existing);
      work.positions.requireDisjoint(work.selection.name(), settings.period, recovers);
      NamespaceDefinition prepared =
          new TargetDefinition(cluster, target)
              .prepare(
                  work.selection.definition(),
                  settings.period.equals(ReplayPeriod.ALL) && work.selection.omissions().isEmpty());
      ReplayDeletions deletions =
          new ReplayDeletions(
              archive, work.history, work.selection, cluster, prepared, settings.deletesKeys);
      if (recovers || work.positions.highest() != ReplayedPositions.NOTHING) {
        omittedRows = !deletions.apply(work.positions.highest(), work.outdated, recovers);
      }
      try {
        return count(cluster, work, prepared, deletions);
      } finally {
        // The next run may not read these commits again.
        work.selection.omissions().forEach(target.notes());
        omittedRows |= work.selection instanceof Recovery recovery && recovery.omitsRows();
      }
    } catch (TallyringException e) {
      throw ConnectorException.failed(e.getMessage() + ". Run the replay again to resume", e);
    }
  }

  /** Whether the run could not repeat every deletion, or could not recover every increment. */
  public boolean omittedRows() {
    return omittedRows;
  }

  private Work recovery(ArchiveCalls cluster, NamespaceDefinition existing) throws IOException {
    Recovery recovery = new Recovery(archive, last, existing, settings);
    // The backup may have the positions of an earlier recovery.
    String source = sourceOf(last) + "/" + existing.getUid();
    ReplayedPositions positions =
        new ReplayedPositions(cluster.positions(target.namespace(), source));
    return new Work(
        recovery.history(),
        recovery,
        existing.getUid(),
        source,
        positions,
        positions.of(settings.period.part(recovery.name())).highest(),
        Set.of());
  }

  private Work recount(ArchiveCalls cluster, NamespaceDefinition existing) throws IOException {
    NamespaceDefinition archived = last.getNamespace();
    ReplayedPositions positions =
        new ReplayedPositions(
            existing.getName().isEmpty()
                ? List.of()
                : cluster.positions(target.namespace(), sourceOf(last)));
    boolean isFirst = positions.highest() == ReplayedPositions.NOTHING;
    // Before storage format 7, the restore of a deleted namespace leaves no trace but its name.
    if (isFirst
        && existing.getName().equals(archived.getName())
        && cluster.mayHaveCounts(target.namespace())) {
      throw ConnectorException.failed(
          "namespace %s has counts, and is not known to be a restore of the archive's namespace. It may have the archive's increments already, or only reuse the name. Recount into another namespace with --create"
              .formatted(target.namespace()));
    }
    if (archived.hasKeyTtlMillis()) {
      target
          .notes()
          .accept(
              "the archive does not record which keys expired by their TTL, so they are counted too");
    }
    ReplayedPositions own = positions.of(settings.period.part(Recount.NAME));
    // 0.6.0 did not complete one file before the next, and a snapshot captures its ranges at
    // different times.
    long complete =
        Lineage.uids(existing).size() == 1 && commitOf(own.highest()).hasSummary()
            ? own.highest()
            : ReplayedPositions.NOTHING;
    for (MetricDefinition metric : archived.getMetricsList()) {
      if (existing.containsDeletedMetrics(metric.getName())) {
        complete = Math.min(complete, own.highest(metric.getName()));
      }
    }
    long first =
        complete == ReplayedPositions.NOTHING
            ? ArchiveHistory.firstSince(
                archive, last, settings.period.startMillis() - MAX_LEAD_MILLIS)
            : commitOf(complete).getNumber();
    ArchiveCommit reached = commitOf(positions.highest());
    NamespaceDefinition then = reached.getNamespace();
    Set<String> outdated =
        existing.getMetricsList().stream()
            .map(MetricDefinition::getName)
            .filter(positions::mayInclude)
            .filter(metric ->
                then.getUid() != archived.getUid()
                    || then.getDeletedMetricsOrDefault(metric, 0)
                        < archived.getDeletedMetricsOrDefault(metric, 0))
            .collect(Collectors.toSet());
    ArchiveHistory history =
        new ArchiveHistory(archive, Math.min(first, reached.getNumber()), last);
    return new Work(
        history,
        new Recount(history),
        existing.getUid(),
        sourceOf(last),
        positions,
        complete,
        outdated);
  }

  /** The commit that has a position; the last one if there is none. */
  private ArchiveCommit commitOf(long position) throws IOException {
    return position == ReplayedPositions.NOTHING
        ? last
        : archive.read(
            archive.search(last.getNumber(), commit -> commit.getNextPosition() > position));
  }

  private Replay.Totals count(
      ArchiveCalls cluster, Work work, NamespaceDefinition prepared, ReplayDeletions deletions)
      throws IOException {
    ReplayPeriod period = settings.period;
    String part = period.part(work.selection.name());
    long counted = work.positions.of(part).highest();
    long end = work.history.last().getNextPosition();
    List<ArchiveHistory.DataFile> files =
        work.history.files().stream()
            .filter(file ->
                file.lastRow() > work.complete
                    && period.overlaps(
                        file.summary().getMinEventMillis(), file.summary().getMaxEventMillis()))
            .toList();
    long total = files.stream().mapToLong(ArchiveHistory.DataFile::rows).sum();
    long start = files.isEmpty() ? end : files.get(0).start();
    Predicate<ArchivedRow> isUnsent = row -> !period.contains(row) || deletions.isDeleted(row);
    ReleasedIds released = new ReleasedIds(work.selection, deletions);
    ReplayedIds ids =
        new ReplayedIds(
            archive,
            work.history.last(),
            Namespaces.eventIdHorizonMillis(prepared),
            work.positions.highest(),
            row -> row.position() < start || isUnsent.test(row) || !work.outdated.isEmpty(),
            released);
    try (EventSink sink = sink(cluster, work, prepared, part, released)) {
      Set<String> refilled =
          work.selection instanceof Recount ? prepared.getDeletedMetricsMap().keySet() : Set.of();
      EventSender sender =
          new EventSender(
              sink, work.selection.positionChanges(), counted, prepared, refilled, ids, rejections);
      for (int i = 0; i < files.size(); i++) {
        sender.beginFile(files.get(i).lastRow());
        read(
            files.get(i),
            counted,
            row -> {
              send(row, work.selection, deletions, sender);
              progress.accept(++read, total);
            });
        sender.endFile((i + 1 < files.size() ? files.get(i + 1).start() : end) - 1);
      }
      sender.endFile(end - 1);
      sink.finish(deletions);
      ids.report(sink.duplicates(), target.notes());
      return new Replay.Totals(
          sink.applied(), sink.duplicates() + restored, leftOut, 0, null, false, null);
    }
  }

  private EventSink sink(
      ArchiveCalls cluster,
      Work work,
      NamespaceDefinition prepared,
      String part,
      ReleasedIds released) {
    if (work.selection instanceof Recount) {
      return new RecountSink(target, prepared.getUid(), work.source, part, rejections);
    }
    return new RecoverySink(
        cluster,
        prepared,
        work.history.last(),
        SourcePart.newBuilder()
            .setSource(work.source)
            .setPart(part)
            .setNamespaceUid(work.targetUid)
            .build(),
        work.positions.of(part),
        released.isEmpty() ? null : rejections);
  }

  private void send(
      ArchivedRow row, RowSelection selection, ReplayDeletions deletions, EventSender sender) {
    if (selection.isRestored(row)) {
      restored++;
    } else if (!selection.includes(row, settings.period.contains(row))) {
      leftOut++;
    } else if (deletions.isDeleted(row)) {
      sender.skip(row);
      leftOut++;
    } else if (!sender.add(row)) {
      leftOut++;
    }
  }

  private void read(ArchiveHistory.DataFile file, long counted, Consumer<ArchivedRow> consumer)
      throws IOException {
    String name = archive.describe(file.name());
    try {
      long rows = archive.readRows(file, consumer);
      if (rows != file.rows()) {
        target
            .notes()
            .accept("%s has %d rows, but was written with %d".formatted(name, rows, file.rows()));
      }
    } catch (IOException e) {
      if (file.lastRow() > counted || !archive.lacks(file)) {
        throw unreadable(name, e);
      }
      target.notes().accept("skipped the missing " + name + ", which an earlier replay has read");
    }
  }

  static ConnectorException unreadable(String file, IOException e) {
    return ConnectorException.failed(
        "cannot read %s: %s. Restore it, then run the replay again to resume"
            .formatted(file, e.getMessage()),
        e);
  }
}
