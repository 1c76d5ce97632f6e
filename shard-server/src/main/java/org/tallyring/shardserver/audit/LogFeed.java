package org.tallyring.shardserver.audit;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status.Code;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.call.Tasks;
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
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.RangeOwners;

/**
 * Streams a local range's journal to one ReadLog call.
 *
 * <p><b>Flow control.</b> The next chunk is read only after the previous one is sent, so a slow
 * client holds one chunk in memory.
 *
 * <p>Journal threads deliver entries, and gRPC threads signal readiness. One lock guards all state,
 * and nothing blocks under it.
 */
final class LogFeed {

  private final ReadLogRequest request;
  private final ServerCallStreamObserver<ReadLogResponse> call;
  private final Queue<StoredEntry> waiting = new ArrayDeque<>();

  /** The uids seen for the requested namespace. Deletions carry only the uid. */
  private final Set<Long> uids = new HashSet<>();

  private @Nullable AppliedJournal journal;

  /** Replays entries to identify duplicate rows; null unless the request sets {@code counted}. */
  private @Nullable RangeEngine replay;

  private Position at = Position.START;
  private Position first = Position.START;
  private SegmentHeader header = SegmentHeader.getDefaultInstance();
  private long sentCount;
  private boolean reading;
  private boolean ended;

  /** Must be called before the gRPC handler returns. */
  LogFeed(ReadLogRequest request, ServerCallStreamObserver<ReadLogResponse> call) {
    this.request = request;
    this.call = call;
    call.setOnReadyHandler(this::pump);
    call.setOnCancelHandler(this::end);
  }

  /**
   * Starts once the journal is open. A null journal means that this shard no longer serves the
   * range.
   */
  void begin(CompletableFuture<@Nullable AppliedJournal> opening) {
    opening.whenComplete(
        Tasks.guarded(
            (opened, failure) -> {
              if (failure != null) {
                fail(failure);
              } else if (opened == null) {
                fail(RangeOwners.unavailable(request.getRangeId()));
              } else {
                begin(opened);
              }
            },
            this::fail));
  }

  private synchronized void begin(AppliedJournal opened) {
    if (ended) {
      opened.stored().close();
      return;
    }
    journal = opened;
    first = opened.stored().beginning();
    if (request.hasFrom()) {
      Position from = justBefore(request.getFrom());
      first = from.compareTo(first) > 0 ? from : first;
    }
    if (request.getCounted()) {
      if (!opened.stored().beginning().equals(Position.START)) {
        fail(notKept());
        return;
      }
      replay = new RangeEngine(request.getRangeId(), HistoryFiles.NONE, StorageFormat.INITIAL);
      pump();
      return;
    }
    // Read the segment header even when starting mid-segment: it names the owner and epoch.
    at = new Position(first.segment(), -1);
    if (first.entry() < 0) {
      pump();
    } else {
      read(new Position(first.segment(), 0));
    }
  }

  private static Position justBefore(JournalPosition position) {
    return new Position(position.getSegment(), position.getEntry(), position.getPart())
        .justBefore();
  }

  private synchronized void pump() {
    while (!ended && !reading && journal != null && call.isReady()) {
      StoredEntry next = waiting.poll();
      if (next != null) {
        send(next);
      } else if (at.compareTo(journal.upTo()) >= 0 || isLimitReached()) {
        end();
        call.onCompleted();
      } else {
        read(journal.upTo());
      }
    }
  }

  private boolean isLimitReached() {
    return request.getLimit() != 0 && sentCount >= request.getLimit();
  }

  private void read(Position upTo) {
    AppliedJournal from = journal;
    if (from == null) {
      return;
    }
    reading = true;
    Position limit = upTo.compareTo(from.upTo()) < 0 ? upTo : from.upTo();
    from.stored()
        .after(at, limit)
        .whenComplete(
            Tasks.guarded((read, failure) -> onChunkRead(read, failure, from), this::fail));
  }

  private synchronized void onChunkRead(
      @Nullable List<StoredEntry> read, @Nullable Throwable failure, AppliedJournal from) {
    reading = false;
    if (failure != null) {
      fail(failure);
      return;
    }
    if (read == null || read.isEmpty()) {
      at = from.upTo();
    } else {
      waiting.addAll(read);
      at = read.get(read.size() - 1).position();
      if (replay == null && at.compareTo(first) < 0) {
        at = first;
      }
    }
    pump();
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
        call.onNext(ReadLogResponse.newBuilder().setEntry(message(stored, entry)).build());
      }
    } catch (InvalidProtocolBufferException | IllegalStateException e) {
      fail(e);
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

  private Throwable notKept() {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_JOURNAL_NOT_KEPT,
        "the start of the journal of range "
            + request.getRangeId()
            + " has expired. Increase journal.retention to retain more of it");
  }

  private synchronized void fail(Throwable failure) {
    if (!ended) {
      end();
      call.onError(Calls.toStatus(failure));
    }
  }

  private synchronized void end() {
    ended = true;
    waiting.clear();
    if (journal != null) {
      journal.stored().close();
    }
  }
}
