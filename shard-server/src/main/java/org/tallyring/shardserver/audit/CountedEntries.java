package org.tallyring.shardserver.audit;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SkippedRows;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.ownership.term.AppliedJournal;

/**
 * Reads a journal's entries together with their outcomes, which later entries carry. Blocks; not
 * thread-safe.
 */
final class CountedEntries {

  private record Parsed(Position position, JournalEntry entry) {}

  private final AppliedJournal journal;
  private final String namespace;
  private final Set<Long> uids;
  private final JournalCursor from;
  private final Deque<Parsed> ahead = new ArrayDeque<>();
  private final Map<JournalCursor, ByteString> skipped = new HashMap<>();

  /** The number of leading entries in {@link #ahead} whose outcomes are known. */
  private int decided;

  private Position read;
  private JournalCursor next;
  private long bytes;
  private long timeMillis;

  /** Starts at a batch. Further uids of the namespace are learned from the entries. */
  CountedEntries(
      AppliedJournal journal, JournalCursor from, String namespace, Collection<Long> uids) {
    this.journal = journal;
    this.from = from;
    this.namespace = namespace;
    this.uids = new HashSet<>(uids);
    next = from;
    read = Position.of(from).justBefore();
    journal.end().outcomes().forEach(this::note);
  }

  private void note(SkippedRows rows) {
    skipped.put(rows.getBatch(), rows.getRows());
  }

  /** Whether an entry follows, in this segment at the latest. */
  boolean hasNext(long lastSegment) {
    while (decided == 0 && read.compareTo(journal.upTo()) < 0) {
      List<StoredEntry> chunk = journal.stored().after(read, journal.upTo()).join();
      checkState(!chunk.isEmpty(), "the journal ends at %s (expected: %s)", read, journal.upTo());
      chunk.forEach(this::readAhead);
    }
    return !ahead.isEmpty() && ahead.element().position.segment() <= lastSegment;
  }

  private void readAhead(StoredEntry stored) {
    read = stored.position();
    JournalEntry entry =
        parse(JournalEntry.parser(), UnsafeByteOperations.unsafeWrap(stored.bytes()));
    if (!entry.hasHeader()) {
      entry.getOutcomes().getSkippedList().forEach(this::note);
      decided = Math.max(decided, ahead.size() - entry.getOutcomes().getUndecided());
      ahead.add(new Parsed(read, entry));
    }
  }

  /** The changes that the next entry makes to the namespace. */
  List<CountedChange> next() {
    Parsed parsed = ahead.remove();
    JournalEntry entry = parsed.entry;
    decided = Math.max(0, decided - 1);
    bytes += entry.getSerializedSize();
    int size = Math.max(1, entry.getBatches().getBatchesCount());
    next = parsed.position.cursor(size);
    List<CountedChange> changes = new ArrayList<>();
    for (int index = parsed.position.equals(Position.of(from)) ? from.getBatch() : 0;
        index < size;
        index++) {
      CountedChange.Builder change =
          CountedChange.newBuilder()
              .setCursor(parsed.position.cursor(index))
              .setAcceptedAtMillis(entry.getAcceptedAtMillis());
      if (index < entry.getBatches().getBatchesCount()) {
        addBatch(entry.getBatches().getBatches(index), entry.hasOutcomes(), change);
      } else {
        addControl(entry, change);
      }
      timeMillis = change.getAcceptedAtMillis() == 0 ? timeMillis : change.getAcceptedAtMillis();
      if (change.getContentCase() != CountedChange.ContentCase.CONTENT_NOT_SET
          && uids.contains(change.getNamespaceUid())) {
        changes.add(change.setCursor(stamped(change.getCursor())).build());
      }
    }
    return changes;
  }

  private void addBatch(AcceptedBatch accepted, boolean hasOutcome, CountedChange.Builder change) {
    change
        .setAcceptedAtMillis(accepted.getAcceptedAtMillis())
        .setNamespaceUid(accepted.getNamespaceUid());
    ByteString rows = skipped.remove(change.getCursor());
    RecordBatch batch = parse(RecordBatch.parser(), accepted.getBatch());
    if (!batch.getNamespace().equals(namespace)
        || (batch.getKeyLengthsCount() == 0 && !batch.hasRecovered())
        || ByteString.EMPTY.equals(rows)) {
      return;
    }
    uids.add(accepted.getNamespaceUid());
    if (hasOutcome) {
      change
          .getBatchBuilder()
          .setRows(batch.toBuilder().setAgeMillis(accepted.getAgeMillis()))
          .setSkippedRows(rows == null ? ByteString.EMPTY : rows)
          .addAllMetricVersions(accepted.getMetricVersionsList());
    } else {
      change.setUnknown(true);
    }
  }

  private void addControl(JournalEntry entry, CountedChange.Builder change) {
    NamespaceRestored restore = entry.getNamespaceRestored();
    if (entry.hasKeysDeleted()) {
      change
          .setNamespaceUid(entry.getKeysDeleted().getNamespaceUid())
          .setKeysDeleted(AuditMessages.entry(entry).getKeysDeleted());
    } else if (entry.hasNamespaceDeleted()) {
      change
          .setNamespaceUid(entry.getNamespaceDeleted().getNamespaceUid())
          .setNamespaceDeleted(true);
    } else if (restore.getDefinition().getName().equals(namespace)) {
      uids.add(restore.getNamespaceUid());
      change
          .setNamespaceUid(restore.getNamespaceUid())
          .setRestoreStarted(restore.getSnapshot())
          .setReplacesUid(restore.getDefinition().getReplacesUid())
          .setRestoredFrom(restore.getDefinition().getRestoredFrom());
    }
  }

  private static <T> T parse(Parser<T> parser, ByteString bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("the journal holds an entry that cannot be read", malformed);
    }
  }

  /** Where a reader continues after the returned entries. */
  JournalCursor cursor() {
    return stamped(next);
  }

  /** A segment that has only its header can be replaced without a rollback. */
  private JournalCursor stamped(JournalCursor cursor) {
    return cursor.getEntry().getEntry() == 0
        ? cursor
        : cursor.toBuilder()
            .setSegmentBegunMillis(journal.begunMillis(cursor.getEntry().getSegment()))
            .build();
  }

  /** The size of the returned entries. */
  long bytes() {
    return bytes;
  }

  /** The latest acceptance time in the returned entries; 0 if they have none. */
  long timeMillis() {
    return timeMillis;
  }
}
