package org.tallyring.export.archive;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.internal.v1.ArchivedRange;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.recording.SourceOrigins;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.HoldJournalResponse;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.LoggedKeyDeletion;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ReadCountedRequest;
import org.tallyring.proto.v1.ReadCountedResponse;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.Topology;

/**
 * Appends what a namespace has counted to its archive. Not thread-safe, and unusable after a
 * failure.
 *
 * <p>Files are partitioned by acceptance time, and filled hour by hour from all ranges. So only one
 * is open, however late the events are and however many ranges there are.
 */
final class ArchiveWriter {

  private static final long HOUR_MILLIS = 3_600_000;

  /** A time that is further ahead of its shard is from a clock that has since been corrected. */
  private static final long MAX_LEAD_MILLIS = 60_000;

  private static final long CAUGHT_UP = Long.MAX_VALUE;
  private static final int MAX_UIDS = 64;
  private static final int MAX_CHANGE_BYTES = 1 << 20;

  private final Archive archive;
  private final ArchiveExport.Settings settings;
  private final ArchiveCalls cluster;
  private final ArchiveExport.Listener listener;
  private final ArchiveCommit.Builder state;
  private ArchiveCommit committed;
  private @Nullable EventFileWriter file;
  private long changeBytes;
  private boolean nameIsReused;

  ArchiveWriter(
      Archive archive,
      ArchiveExport.Settings settings,
      ArchiveCalls cluster,
      ArchiveExport.Listener listener)
      throws IOException {
    this.archive = archive;
    this.settings = settings;
    this.cluster = cluster;
    this.listener = listener;
    Topology topology = cluster.topology();
    committed =
        archive
            .recover()
            .orElseGet(() ->
                ArchiveCommit.newBuilder()
                    .setArchive(UUID.randomUUID().toString())
                    .setClusterId(topology.getClusterId())
                    .setNamespace(cluster.definition(settings.namespace()))
                    .addAllRanges(
                        Collections.nCopies(
                            topology.getRangeCount(), ArchivedRange.getDefaultInstance()))
                    .build());
    if (!committed.getNamespace().getName().equals(settings.namespace())) {
      throw ConnectorException.invalid(
          "--namespace",
          settings.namespace(),
          committed.getNamespace().getName() + ", whose archive this is");
    }
    if (!committed.getClusterId().equals(topology.getClusterId())) {
      throw ConnectorException.failed(
          "--to: this is the archive of another cluster, and ends at "
              + time(untilMillis())
              + ". Start a new archive in another directory");
    }
    state = committed.toBuilder().clearChanges();
    if (committed.getNumber() == 0) {
      Lists.reverse(Lineage.uids(state.getNamespace())).forEach(this::noteUid);
      // First, so that no journal is ever held under an id that is lost.
      store();
    }
  }

  /** The time up to which the committed archive has every range. */
  long untilMillis() {
    return committed.getRangesList().stream()
        .mapToLong(ArchivedRange::getUntilMillis)
        .min()
        .orElseThrow();
  }

  /** Archives everything that was acknowledged before this call, and retains what follows. */
  void catchUp() throws IOException {
    long endMillis = checkForGaps();
    // The journal says nothing of a restore that lies in a gap.
    cluster
        .findDefinition(settings.namespace())
        .filter(this::continuesLineage)
        .ifPresent(current -> noteUid(current.getUid()));
    // By range, the hour of its next change.
    long[] hours = new long[state.getRangesCount()];
    for (long hour = 0; hour != CAUGHT_UP; hour = Longs.min(hours)) {
      for (int range = 0; range < hours.length; range++) {
        hours[range] = hours[range] <= hour ? copy(range, hour, endMillis) : hours[range];
      }
      if (file != null) {
        commit();
      }
    }
    commit();
    if (nameIsReused && !settings.retention().isZero()) {
      throw ConnectorException.failed(
          "--to: this archive is complete: its namespace was deleted, and the present %s is not known to be a restore of it. %s"
              .formatted(settings.namespace(), restartAdvice()));
    }
  }

  private String restartAdvice() {
    return "Start a new archive in another directory, and then run `tally archives release "
        + state.getArchive()
        + "`";
  }

  /** Stops retaining the journals. */
  void release() {
    IntStream.range(0, state.getRangesCount()).forEach(range -> hold(range, Duration.ZERO));
  }

  /** Holds every journal, and returns the latest clock of their owners. */
  private long checkForGaps() {
    long nowMillis = 0;
    LongSummaryStatistics missing = new LongSummaryStatistics();
    for (int range = 0; range < state.getRangesCount(); range++) {
      HoldJournalResponse held = hold(range, settings.retentionWhileRunning());
      nowMillis = Math.max(nowMillis, held.getNowMillis());
      ArchivedRange.Builder read = state.getRangesBuilder(range);
      if (read.getUntilMillis() > held.getNowMillis() + MAX_LEAD_MILLIS) {
        read.setUntilMillis(held.getNowMillis());
      }
      if (held.getGap()) {
        if (held.getFirst().getEntry().getSegment() <= read.getNext().getEntry().getSegment()) {
          throw ConnectorException.failed(
              "the archive has entries that the journal of range "
                  + range
                  + " lacks, so the cluster runs on an older copy of its data. "
                  + restartAdvice());
        }
        missing.accept(read.getUntilMillis());
        missing.accept(held.getFirstMillis());
      }
      if (held.getGap() || !read.hasNext()) {
        if (held.getFirstMillis() > 0) {
          change(Archive.GAP, range, held.getFirstMillis())
              .setEntry(held.getFirst().getEntry())
              .setFrom(read.hasNext() ? time(read.getUntilMillis()) : "");
        }
        read.setNext(held.getFirst()).setUntilMillis(held.getFirstMillis());
      }
    }
    if (missing.getCount() > 0 && !settings.skipsGap()) {
      throw ConnectorException.failed(
          "the archive has a gap: increments that were accepted from %s to %s have expired from the journal. Pass --skip-gap to record the gap and continue, and raise --retain"
              .formatted(time(missing.getMin()), time(missing.getMax())));
    }
    return nowMillis;
  }

  private HoldJournalResponse hold(int range, Duration retention) {
    ArchivedRange read = committed.getRanges(range);
    HoldJournalRequest.Builder request =
        HoldJournalRequest.newBuilder()
            .setRangeId(range)
            .setArchive(state.getArchive())
            .setNamespace(settings.namespace())
            .setArchivedUntilMillis(read.getUntilMillis())
            .setRetentionMillis(retention.toMillis());
    return cluster.call(admin ->
        admin.holdJournal((read.hasNext() ? request.setFrom(read.getNext()) : request).build()));
  }

  /** Copies a range's changes up to the end of an hour, and returns the hour of its next change. */
  private long copy(int range, long hour, long endMillis) throws IOException {
    Supplier<ReadCountedResponse> next = read(range, state.getRanges(range).getNext());
    while (true) {
      ReadCountedResponse page = next.get();
      List<CountedChange> changes = ofLineage(page);
      boolean last = page.getAtEnd() || page.getUntilMillis() > endMillis;
      if (!last) {
        // The shard reads the next page while this one is encoded.
        next = read(range, page.getNext());
      }
      for (CountedChange change : changes) {
        // A clock that was ahead must not draw the following changes into its hour.
        boolean misdated =
            change.getAcceptedAtMillis()
                > Math.max(endMillis, page.getUntilMillis()) + MAX_LEAD_MILLIS;
        long millis = misdated ? (hour == 0 ? endMillis : hour) : change.getAcceptedAtMillis();
        advance(range, change.getCursor(), misdated ? 0 : millis);
        if (millis >= hour + HOUR_MILLIS) {
          return millis / HOUR_MILLIS * HOUR_MILLIS;
        }
        if (changeBytes >= MAX_CHANGE_BYTES || (file != null && file.isFull())) {
          commit();
        }
        add(range, hour, change);
      }
      advance(range, page.getNext(), page.getUntilMillis());
      listener.progress(state.getNextPosition());
      if (last) {
        return CAUGHT_UP;
      }
    }
  }

  /** A shard selects changes by name, and so returns those of the name's other users too. */
  private List<CountedChange> ofLineage(ReadCountedResponse page) {
    List<CountedChange> changes = new ArrayList<>();
    for (CountedChange change : page.getChangesList()) {
      if (change.hasRestoreStarted()
          && (isOfLineage(change.getReplacesUid())
              || change.getRestoredFrom().getUidsList().stream().anyMatch(this::isOfLineage))) {
        noteUid(change.getNamespaceUid());
      }
      if (isOfLineage(change.getNamespaceUid())) {
        changes.add(change);
      }
    }
    return changes;
  }

  private boolean isOfLineage(long uid) {
    return uid == state.getNamespace().getUid() || state.getNamespaceUidsList().contains(uid);
  }

  private boolean continuesLineage(NamespaceDefinition namespace) {
    return isOfLineage(namespace.getUid())
        || Lineage.continues(namespace, state.getNamespaceUidsList());
  }

  private Supplier<ReadCountedResponse> read(int range, JournalCursor from) {
    return cluster.start(
        AdminServiceGrpc.getReadCountedMethod(),
        ReadCountedRequest.newBuilder()
            .setRangeId(range)
            .setNamespace(settings.namespace())
            .addAllNamespaceUids(state.getNamespaceUidsList())
            .setFrom(from)
            .build());
  }

  private void advance(int range, JournalCursor next, long untilMillis) {
    state
        .getRangesBuilder(range)
        .setNext(next)
        .setUntilMillis(Math.max(untilMillis, state.getRanges(range).getUntilMillis()));
  }

  private void add(int range, long hour, CountedChange change) throws IOException {
    Function<String, ArchivedChange.Builder> added =
        kind ->
            change(kind, range, state.getRanges(range).getUntilMillis())
                .setNamespaceUid(change.getNamespaceUid());
    switch (change.getContentCase()) {
      case BATCH -> {
        for (CountedRow row : CountedRow.of(change)) {
          file = file == null ? new EventFileWriter(hour) : file;
          file.write(new EventFileWriter.Row(nextPosition(), range, change, row));
        }
        for (SourceOrigin origin : SourceOrigins.afterRows(change.getBatch().getRows())) {
          changeBytes += origin.getSerializedSize();
          added.apply(Archive.SOURCE_POSITION).setOrigin(origin);
        }
      }
      case KEYS_DELETED -> {
        LoggedKeyDeletion deletion = change.getKeysDeleted();
        changeBytes += change.getSerializedSize();
        added
            .apply(Archive.DELETE_KEYS)
            .addAllKeys(Lists.transform(deletion.getKeysList(), ByteString::toStringUtf8))
            .setPrefix(deletion.getPrefix().toStringUtf8())
            .setMetric(deletion.getMetric());
      }
      case NAMESPACE_DELETED ->
          change(Archive.DELETE_NAMESPACE, range, state.getRanges(range).getUntilMillis())
              .setNamespaceUid(change.getNamespaceUid());
      case RESTORE_STARTED -> {
        ArchivedChange.Builder restore =
            added.apply(Archive.RESTORE).setSnapshot(change.getRestoreStarted());
        if (range == 0) {
          restore.setRestoredFrom(change.getRestoredFrom());
        }
      }
      case UNKNOWN ->
          state.getChangesBuilderList().stream()
              .filter(gap -> gap.getKind().equals(Archive.GAP) && gap.getRangeId() == range)
              .findFirst()
              .orElseGet(() -> added.apply(Archive.GAP))
              .setEntry(change.getCursor().getEntry())
              .setTime(time(change.getAcceptedAtMillis() + 1));
      case CONTENT_NOT_SET ->
          throw ConnectorException.failed(
              "the journal has a change that this release cannot archive. Upgrade tally");
    }
  }

  private void noteUid(long uid) {
    if (!state.getNamespaceUidsList().contains(uid)) {
      List<Long> latest =
          Stream.concat(Stream.of(uid), state.getNamespaceUidsList().stream())
              .limit(MAX_UIDS)
              .toList();
      state.clearNamespaceUids().addAllNamespaceUids(latest);
    }
  }

  private long nextPosition() {
    return state.setNextPosition(state.getNextPosition() + 1).getNextPosition() - 1;
  }

  private ArchivedChange.Builder change(String kind, int range, long timeMillis) {
    return state
        .addChangesBuilder()
        .setKind(kind)
        .setEntry(state.getRanges(range).getNext().getEntry())
        .setRangeId(range)
        .setPosition(nextPosition())
        .setTime(time(timeMillis));
  }

  /** Stores what was read, and then lets the ranges drop it. */
  private void commit() throws IOException {
    cluster.findDefinition(settings.namespace()).ifPresent(this::redefine);
    // An idle namespace needs a commit only before a segment can be dropped.
    boolean leftSegment =
        IntStream.range(0, state.getRangesCount())
            .anyMatch(range ->
                state.getRanges(range).getNext().getEntry().getSegment()
                    != committed.getRanges(range).getNext().getEntry().getSegment());
    if (leftSegment
        || state.getNextPosition() > committed.getNextPosition()
        || !state.getNamespace().equals(committed.getNamespace())) {
      store();
    }
    ArchiveCommit before = committed;
    committed = state.build();
    IntStream.range(0, state.getRangesCount())
        .filter(range -> !before.getRanges(range).equals(committed.getRanges(range)))
        .forEach(range -> hold(range, settings.retentionWhileRunning()));
  }

  private void redefine(NamespaceDefinition current) {
    nameIsReused = !continuesLineage(current);
    if (nameIsReused) {
      return;
    }
    NamespaceDefinition before = state.getNamespace();
    current
        .getDeletedMetricsMap()
        .forEach((metric, times) -> {
          if (current.getUid() == before.getUid()
              && times > before.getDeletedMetricsOrDefault(metric, 0)) {
            change(Archive.DELETE_METRIC, 0, System.currentTimeMillis())
                .setMetric(metric)
                .setNamespaceUid(current.getUid());
          }
        });
    state.setNamespace(current);
  }

  private void store() throws IOException {
    noteUid(state.getNamespace().getUid());
    List<String> gaps = ArchiveHistory.gaps(state.getChangesList());
    archive.commit(state, file);
    gaps.forEach(listener::note);
    if (file != null) {
      listener.wrote(state.getFile(), state.getRows());
    }
    file = null;
    changeBytes = 0;
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
