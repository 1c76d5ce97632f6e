package org.tallyring.export.archive;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.Rejections;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRecoveredRequest;
import org.tallyring.proto.v1.RecordRecoveredResponse;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Applies the events of a recovery as facts, with their source positions. Not thread-safe.
 *
 * <p>A range has one batch in flight, and a rejected batch ends the replay. So no range passes a
 * row that it has not counted, and the next replay resumes with that row.
 */
final class RecoverySink implements EventSink {

  private static final int MAX_BATCH_BYTES = 256 << 10;
  private static final int MAX_BUFFERED_BYTES = 32 << 20;
  private static final int SESSION_ID_BYTES = 16;
  private static final long DAY_MILLIS = 86_400_000;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final ArchiveCalls cluster;
  private final NamespaceDefinition target;
  private final ArchiveCommit archived;
  private final SourcePart part;
  private final ReplayedPositions replayed;
  private final @Nullable Rejections knownIds;
  private final KeyHash hash;
  private final RangeTable table;
  private final List<Range> ranges;
  private final ByteString session;

  /** Whether the archived namespace and the target assign each key to the same range. */
  private final boolean isAligned;

  /** Later event times are from a wrong clock, and expire no keys. */
  private final Instant tomorrow = Instant.now().plusMillis(DAY_MILLIS);

  private long applied;
  private long duplicates;

  /**
   * Continues a part.
   *
   * @param replayed the positions of that part
   * @param knownIds takes the events whose ids the target has; null unless an undo may have
   *     {@linkplain ReleasedIds released} them
   */
  RecoverySink(
      ArchiveCalls cluster,
      NamespaceDefinition target,
      ArchiveCommit archived,
      SourcePart part,
      ReplayedPositions replayed,
      @Nullable Rejections knownIds) {
    this.cluster = cluster;
    this.target = target;
    this.archived = archived;
    this.part = part;
    this.replayed = replayed;
    this.knownIds = knownIds;
    hash = new KeyHash(target.getName());
    table = new RangeTable(cluster.topology().getRangeCount());
    ranges = IntStream.range(0, table.rangeCount()).mapToObj(Range::new).toList();
    isAligned =
        table.rangeCount() == archived.getRangesCount()
            && target.getName().equals(archived.getNamespace().getName());
    byte[] id = new byte[SESSION_ID_BYTES];
    RANDOM.nextBytes(id);
    session = ByteString.copyFrom(id);
  }

  @Override
  public void send(List<Amount> event, long position, boolean withId) {
    ArchivedRow first = event.get(0).row();
    Range range = rangeOf(first);
    if (range.hasCounted(first.metric(), position)) {
      duplicates++;
      return;
    }
    range.reach(first);
    RecoveredBatchBuilder batch = range.batch();
    if (knownIds != null && withId) {
      range.openWithIds.put(batch.rows(), first);
    }
    for (int i = 0; i < event.size(); i++) {
      ArchivedRow row = event.get(i).row();
      batch.addRow(event.get(i), position, withId || row.isUndo(), /* isJoined= */ i > 0);
      if (!row.origin().getSource().isEmpty()) {
        batch.addOriginOfRow(located(row.origin(), row.rangeId()));
      }
    }
    range.sendIfFull();
  }

  private static long dayOf(ArchivedRow row) {
    return Math.floorDiv(row.eventTime().toEpochMilli(), DAY_MILLIS);
  }

  private Range rangeOf(ArchivedRow row) {
    return ranges.get(table.rangeOf(hash.hash(row.key().getBytes(StandardCharsets.UTF_8))));
  }

  /** Limits a position to the keys of its archived range, unless they are those of the target's. */
  private SourceOrigin located(SourceOrigin origin, int rangeId) {
    return isAligned || origin.getRangeCount() != 0
        ? origin
        : origin.toBuilder()
            .setNamespace(archived.getNamespace().getName())
            .setRangeCount(archived.getRangesCount())
            .setRangeId(rangeId)
            .build();
  }

  @Override
  public boolean hasEffects(ArchivedRow deleted) {
    return EventSink.super.hasEffects(deleted) || rangeOf(deleted).expiresKeys(deleted);
  }

  @Override
  public void skip(ArchivedRow deleted) {
    Range range = rangeOf(deleted);
    if (!range.hasCounted(deleted.metric(), deleted.position()) && range.reach(deleted)) {
      range.skippedMillis = deleted.eventTime().toEpochMilli();
    }
    range.add(
        deleted.origin().getSource().isEmpty()
            ? SourceOrigin.newBuilder().setMetric(deleted.metric()).build()
            : located(deleted.origin(), deleted.rangeId()),
        deleted.position());
  }

  @Override
  public void restore(ArchivedChange change) {
    SourceOrigin origin = located(change.getOrigin(), change.getRangeId());
    for (Range range : isAligned ? List.of(ranges.get(change.getRangeId())) : ranges) {
      range.add(origin, change.getPosition());
    }
  }

  @Override
  public void flush() {
    ranges.forEach(Range::send);
    ranges.forEach(Range::await);
  }

  /**
   * Moves the position past the deletions that no row has followed. Another replay would otherwise
   * repeat them, and remove what the keys have counted since.
   */
  @Override
  public void finish(ReplayDeletions deletions) {
    SourceOrigin none = SourceOrigin.newBuilder().setMetric(target.getMetrics(0).getName()).build();
    ranges.get(0).add(none, deletions.lastPosition());
    flush();
  }

  @Override
  public long applied() {
    return applied;
  }

  @Override
  public long duplicates() {
    return duplicates;
  }

  private void noteDuplicate(@Nullable ArchivedRow withId) {
    if (knownIds == null || withId == null) {
      duplicates++;
    } else {
      knownIds.add(
          "position " + withId.position(),
          "key %s already has the event id %s, which an undo may have released after the backup. Unless a producer has resent this event since the restore, record it again without its id"
              .formatted(withId.key(), withId.eventId()));
    }
  }

  /** The batches of one range of the target. */
  private final class Range {

    private final int id;
    private final Map<String, Long> countedByMetric = new HashMap<>();
    private @Nullable RecoveredBatchBuilder open;
    private @Nullable Supplier<RecordRecoveredResponse> inFlight;

    /** The first row of each event in flight. */
    private BitSet events = new BitSet();

    /** By index, the rows whose ids must be new: those of the open batch, and those in flight. */
    private Map<Integer, ArchivedRow> openWithIds = new HashMap<>();

    private Map<Integer, ArchivedRow> sentWithIds = Map.of();

    private long sequence;
    private long latestDay = Long.MIN_VALUE;

    /** The time of a skipped row that expires keys after the open batch; otherwise the minimum. */
    private long skippedMillis = Long.MIN_VALUE;

    /** The journal entry with which the open batch must end, if there is one. */
    private @Nullable JournalPosition lastEntry;

    Range(int id) {
      this.id = id;
    }

    boolean hasCounted(String metric, long position) {
      return position
          <= countedByMetric.computeIfAbsent(metric, same -> replayed.inRange(id).highest(metric));
    }

    boolean expiresKeys(ArchivedRow row) {
      return target.hasKeyTtlMillis()
          && dayOf(row) > latestDay
          && !row.eventTime().isAfter(tomorrow);
    }

    /**
     * Moves on to a row, and returns whether it expires keys. They expire after the batch that
     * reaches a new day, so that batch ends where it once did.
     */
    boolean reach(ArchivedRow row) {
      if (lastEntry != null && !lastEntry.equals(row.entry())) {
        send();
      }
      boolean expires = expiresKeys(row);
      if (expires) {
        latestDay = dayOf(row);
        lastEntry = row.entry();
      }
      return expires;
    }

    void add(SourceOrigin origin, long position) {
      if (!hasCounted(origin.getMetric(), position)) {
        batch().addOrigin(origin, position);
        // The target's own archive lists such positions after the rows of their batch.
        if (origin.getUndone()) {
          send();
        }
        sendIfFull();
      }
    }

    RecoveredBatchBuilder batch() {
      open = open == null ? new RecoveredBatchBuilder(part) : open;
      return open;
    }

    void sendIfFull() {
      if (open != null
          && open.bytes() >= Math.min(MAX_BATCH_BYTES, MAX_BUFFERED_BYTES / ranges.size())) {
        send();
      }
    }

    void send() {
      if (open != null) {
        start(open, Long.MIN_VALUE);
      }
      if (skippedMillis != Long.MIN_VALUE) {
        start(new RecoveredBatchBuilder(part), skippedMillis);
      }
      open = null;
      lastEntry = null;
      skippedMillis = Long.MIN_VALUE;
    }

    private void start(RecoveredBatchBuilder rows, long emptyMillis) {
      ByteString batch = rows.build(target.getName(), id, ++sequence, emptyMillis);
      await();
      inFlight =
          cluster.start(
              AdminServiceGrpc.getRecordRecoveredMethod(),
              RecordRecoveredRequest.newBuilder()
                  .setNamespace(target.getName())
                  .setSessionId(session)
                  .setBatch(batch)
                  .build());
      events = rows.events();
      sentWithIds = openWithIds;
      openWithIds = new HashMap<>();
    }

    void await() {
      if (inFlight == null) {
        return;
      }
      try {
        List<Integer> known =
            inFlight.get().getDuplicateRowsList().stream().filter(events::get).toList();
        known.forEach(index -> noteDuplicate(sentWithIds.get(index)));
        applied += events.cardinality() - known.size();
        inFlight = null;
      } catch (ConnectorException e) {
        throw ConnectorException.failed(
            "the recovery has stopped at range %d: %s. Nothing was skipped; run the replay again to resume"
                .formatted(id, e.getMessage()),
            e);
      }
    }
  }
}
