package org.tallyring.shardserver.audit;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Comparators;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status.Code;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SegmentHeader;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.LoggedBatch;
import org.tallyring.proto.v1.LoggedBatches;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.ResponseWriter;

/**
 * Streams a range's journal to one ReadLog call. It runs on the owner, because only that knows the
 * last acknowledged entry of the open segment. Blocks.
 *
 * <p>The next chunk is read only after the previous one is sent, so a slow client holds one chunk
 * in memory.
 */
public final class LogFeed {

  private final ReadLogRequest request;
  private final ResponseWriter<ReadLogResponse> responses;

  /** The uids seen for the requested namespace. Deletions carry only the uid. */
  private final Set<Long> uids = new HashSet<>();

  /** Replays entries to identify duplicate rows; null unless the request sets {@code counted}. */
  private @Nullable RangeEngine replay;

  private Position first = Position.START;
  private SegmentHeader header = SegmentHeader.getDefaultInstance();
  private long sentCount;

  private LogFeed(ReadLogRequest request, ResponseWriter<ReadLogResponse> responses) {
    this.request = request;
    this.responses = responses;
  }

  public static void serve(
      ShardRanges ranges, ReadLogRequest request, ResponseWriter<ReadLogResponse> responses) {
    JournalPosition from = request.getFrom();
    if (from.getSegment() < 0 || from.getEntry() < 0) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "from",
          from.getSegment() + ":" + from.getEntry(),
          "non-negative");
    }
    RangeHandle range = RangeOwners.requireServing(request.getRangeId(), ranges);
    // A cancelled wait would leave the journal open.
    AppliedJournal journal =
        RangeOwners.served(range.rangeId(), ranges.audit().journal(range).join());
    try (StoredJournal _ = journal.stored()) {
      new LogFeed(request, responses).sendAll(journal);
    }
  }

  private void sendAll(AppliedJournal journal) {
    StoredJournal stored = journal.stored();
    first = stored.beginning();
    if (request.hasFrom()) {
      first = Comparators.max(first, justBefore(request.getFrom()));
    }
    Position at = Position.START;
    if (request.getCounted()) {
      if (!stored.beginning().equals(Position.START)) {
        throw notKept();
      }
      replay = new RangeEngine(request.getRangeId(), HistoryFiles.NONE, StorageFormat.INITIAL);
    } else {
      at = new Position(first.segment(), -1);
      if (first.entry() >= 0) {
        // Read the segment header even when starting mid-segment: it names the owner and epoch.
        at =
            sendChunk(
                journal, at, Comparators.min(new Position(first.segment(), 0), journal.upTo()));
      }
    }
    while (at.compareTo(journal.upTo()) < 0 && !isLimitReached()) {
      at = sendChunk(journal, at, journal.upTo());
    }
  }

  /** Returns the position after which the next chunk begins. */
  private Position sendChunk(AppliedJournal journal, Position after, Position upTo) {
    Blocking.checkCancelled();
    List<StoredEntry> read = await(journal.stored().after(after, upTo));
    if (read.isEmpty()) {
      return journal.upTo();
    }
    read.forEach(this::send);
    Position last = read.getLast().position();
    return replay == null ? Comparators.max(last, first) : last;
  }

  private static Position justBefore(JournalPosition position) {
    return new Position(position.getSegment(), position.getEntry(), position.getPart())
        .justBefore();
  }

  private boolean isLimitReached() {
    return request.getLimit() != 0 && sentCount >= request.getLimit();
  }

  private void send(StoredEntry stored) {
    try {
      JournalEntry entry = JournalEntry.parseFrom(stored.bytes());
      if (entry.hasHeader()) {
        header = entry.getHeader();
      }
      if (replay != null) {
        replay.apply(entry);
      }
      if (stored.position().compareTo(first) > 0 && !isLimitReached() && isWanted(entry)) {
        sentCount++;
        responses.send(ReadLogResponse.newBuilder().setEntry(message(stored, entry)).build());
      }
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  private LogEntry message(StoredEntry stored, JournalEntry entry) {
    LogEntry.Builder message =
        AuditMessages.entry(entry)
            .setPosition(AuditMessages.position(stored.position()))
            .setOwner(header.getOwner())
            .setEpoch(header.getEpoch());
    if (replay != null && message.hasBatches()) {
      LoggedBatches.Builder batches = message.getBatchesBuilder();
      for (int i = 0; i < batches.getBatchesCount(); i++) {
        for (int row : replay.skippedRows(i)) {
          batches.getBatchesBuilder(i).addDuplicateRows(row);
        }
      }
    }
    if (message.hasBatches() && !request.getNamespace().isEmpty()) {
      LoggedBatches.Builder wanted = LoggedBatches.newBuilder();
      for (LoggedBatch batch : message.getBatches().getBatchesList()) {
        if (batch.getBatch().getNamespace().equals(request.getNamespace())) {
          wanted.addBatches(batch);
        }
      }
      message.setBatches(wanted);
    }
    return message.build();
  }

  private boolean isWanted(JournalEntry entry) {
    if (request.getNamespace().isEmpty()) {
      return true;
    }
    return switch (entry.getContentCase()) {
      case BATCHES ->
          entry.getBatches().getBatchesList().stream()
                  .filter(batch ->
                      isNamed(AuditMessages.columns(batch).getNamespace(), batch.getNamespaceUid()))
                  .count()
              > 0;
      case NAMESPACE_DEFINED ->
          isNamed(
              entry.getNamespaceDefined().getDefinition().getName(),
              entry.getNamespaceDefined().getDefinition().getUid());
      case NAMESPACE_DELETED -> uids.contains(entry.getNamespaceDeleted().getNamespaceUid());
      case KEYS_DELETED -> uids.contains(entry.getKeysDeleted().getNamespaceUid());
      case ATTRIBUTES_SET -> uids.contains(entry.getAttributesSet().getNamespaceUid());
      case SOURCE_RESET -> uids.contains(entry.getSourceReset().getNamespaceUid());
      // Only the first piece has the name.
      case NAMESPACE_RESTORED ->
          isNamed(
                  entry.getNamespaceRestored().getDefinition().getName(),
                  entry.getNamespaceRestored().getNamespaceUid())
              || uids.contains(entry.getNamespaceRestored().getNamespaceUid());
      case HISTORY_DISCARDED ->
          entry.getHistoryDiscarded().getEventIdsUntilMap().keySet().stream()
                  .anyMatch(uids::contains)
              || entry.getHistoryDiscarded().getBucketsList().stream()
                  .anyMatch(bucket -> uids.contains(bucket.getNamespaceUid()));
      case SNAPSHOT_COMPLETED ->
          entry.getSnapshotCompleted().getNamespace().equals(request.getNamespace());
      case RULE_CHECKED -> uids.contains(entry.getRuleChecked().getNamespaceUid());
      case HEADER, BATCH_REJECTED, UPTIME, TIME_RETURNED, CONTENT_NOT_SET -> false;
    };
  }

  private boolean isNamed(String name, long uid) {
    if (!name.equals(request.getNamespace())) {
      return false;
    }
    uids.add(uid);
    return true;
  }

  private RuntimeException notKept() {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_JOURNAL_NOT_KEPT,
        "the start of the journal of range "
            + request.getRangeId()
            + " has expired. Increase journal.retention to retain more of it");
  }
}
