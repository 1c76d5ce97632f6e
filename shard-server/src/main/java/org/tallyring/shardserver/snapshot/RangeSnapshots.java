package org.tallyring.shardserver.snapshot;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.Context;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AnnounceSnapshotRequest;
import org.tallyring.proto.internal.v1.AnnounceSnapshotResponse;
import org.tallyring.proto.internal.v1.CutNamespaceRequest;
import org.tallyring.proto.internal.v1.CutNamespaceResponse;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.internal.v1.SettleNamespaceRequest;
import org.tallyring.proto.internal.v1.SettleNamespaceResponse;
import org.tallyring.proto.internal.v1.StageNamespaceRequest;
import org.tallyring.proto.internal.v1.StageNamespaceResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.CapturedNamespace;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.RangeOwners;

/** Implements the range owner's part of creating and restoring named snapshots. Blocks. */
public final class RangeSnapshots {

  /** The snapshot chunk size. A chunk must fit in a message and in a journal entry. */
  static final int CHUNK_BYTES = 256 << 10;

  /** Allows for a chunk, a piece that overflows it, and the envelope. */
  private static final int MAX_STAGED_BYTES = 3 * CHUNK_BYTES;

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final NamedSnapshots snapshots;
  private final Lock turn = new ReentrantLock(/* fair= */ true);

  public RangeSnapshots(ShardRanges ranges, RangeOwners owners, NamedSnapshots snapshots) {
    this.ranges = ranges;
    this.owners = owners;
    this.snapshots = snapshots;
  }

  /**
   * Captures a namespace of a range and writes it to the archive, unless the current call is
   * cancelled first. Ranges take turns, because a captured state holds heap and pins ledgers.
   */
  public CutNamespaceResponse cut(CutNamespaceRequest request) {
    turn.lock();
    try {
      Blocking.checkCancelled();
      return capture(request);
    } finally {
      turn.unlock();
    }
  }

  /** Its waits ignore a cancellation, because the pin and the turn must outlast the work. */
  private CutNamespaceResponse capture(CutNamespaceRequest request) {
    RangeHandle range = owned(request.getRangeId());
    long uid = request.getNamespace().getUid();
    try (RangeJournal.Pin _ = RangeOwners.served(range.rangeId(), range.pin())) {
      CapturedNamespace cut =
          RangeOwners.served(
              range.rangeId(),
              range
                  .capture(
                      request.getNamespace(),
                      engine -> engine.snapshots().captureNamespace(uid, CHUNK_BYTES))
                  .join());
      JournalPosition upTo = reached(ranges, range, cut);
      // Encoding a range takes too long for a virtual thread.
      Executor scanner = Context.current().fixedContextExecutor(ranges.scanner());
      NamedSnapshotPart part =
          CompletableFuture.supplyAsync(() -> store(request, cut), scanner).join();
      return CutNamespaceResponse.newBuilder().setUpTo(upTo).setPart(part).build();
    }
  }

  /** The last journal entry that a capture includes. Blocks. */
  static JournalPosition reached(ShardRanges ranges, RangeHandle range, CapturedNamespace cut) {
    Position position;
    try {
      position = ranges.audit().reached(range, cut).join();
    } catch (CompletionException e) {
      throw unreadable(range.rangeId(), e);
    }
    return RangeOwners.served(range.rangeId(), position).cursor(0).getEntry();
  }

  private NamedSnapshotPart store(CutNamespaceRequest request, CapturedNamespace cut) {
    int rangeId = request.getRangeId();
    if (cut.revision() > request.getNamespace().getRevision()) {
      throw NamedSnapshots.conflict("namespace " + request.getNamespace().getName());
    }
    NamedSnapshotPart.Builder part =
        NamedSnapshotPart.newBuilder()
            .setRangeId(rangeId)
            .setEpoch(cut.epoch())
            .setKeys(cut.keys());
    CapturedSnapshot state = cut.state();
    if (state == null) {
      return part.build();
    }
    SnapshotArchive.PartWriter writer = createPart(request, cut.epoch());
    try {
      state.write(chunk -> {
        Blocking.checkCancelled();
        writer.append(chunk);
      });
      return part.setLedger(writer.finish(cut.upTo())).build();
    } catch (HistoryException | CompletionException e) {
      writer.abandon();
      throw unreadable(rangeId, e);
    } catch (RuntimeException e) {
      writer.abandon();
      throw e;
    }
  }

  /** A bookie has timed out, or the range has moved and its new owner has deleted a file. */
  static RuntimeException unreadable(int rangeId, RuntimeException cause) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        cause instanceof HistoryException
            ? ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE
            : ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        "cannot snapshot range %d: %s. Check the bookies, then retry"
            .formatted(rangeId, cause.getMessage()),
        RETRY_DELAY);
  }

  private SnapshotArchive.PartWriter createPart(CutNamespaceRequest request, long epoch) {
    NamedSnapshot claimed =
        NamedSnapshot.newBuilder()
            .setName(request.getSnapshotName())
            .setId(request.getSnapshotId())
            .build();
    return snapshots.createPart(claimed, request.getRangeId(), epoch);
  }

  /** Journals one piece of the data to restore into a range. */
  public StageNamespaceResponse stage(StageNamespaceRequest request) {
    int bytes = request.getPiece().getSerializedSize();
    if (bytes > MAX_STAGED_BYTES) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "piece",
          bytes + " bytes",
          "at most " + MAX_STAGED_BYTES);
    }
    int rangeId = request.getRangeId();
    long uid = request.getPiece().getNamespaceUid();
    long sequence = request.getPiece().getSequence();
    JournalEntry entry = JournalEntry.newBuilder().setNamespaceRestored(request.getPiece()).build();
    Long restoredUpTo =
        await(owned(rangeId).append(entry, engine -> engine.reads().restoredUpTo(uid)));
    if (RangeOwners.served(rangeId, restoredUpTo) < sequence) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_BAD_SNAPSHOT,
          "cannot apply the snapshot to range "
              + rangeId
              + ": its counts do not match the metrics of its namespace");
    }
    return StageNamespaceResponse.getDefaultInstance();
  }

  /** Activates or discards the staged data. */
  public SettleNamespaceResponse settle(SettleNamespaceRequest request) {
    int rangeId = request.getRangeId();
    JournalEntry.Builder entry = JournalEntry.newBuilder();
    if (request.hasNamespace()) {
      entry.setNamespaceDefined(
          NamespaceDefined.newBuilder().setDefinition(request.getNamespace()));
    } else {
      entry.setNamespaceDeleted(
          NamespaceDeleted.newBuilder().setNamespaceUid(request.getGivenUpUid()));
    }
    return append(rangeId, entry, SettleNamespaceResponse.getDefaultInstance());
  }

  /** Journals that a snapshot is complete, which emits its event. */
  public AnnounceSnapshotResponse announce(AnnounceSnapshotRequest request) {
    return append(
        request.getRangeId(),
        JournalEntry.newBuilder().setSnapshotCompleted(request.getSnapshot()),
        AnnounceSnapshotResponse.getDefaultInstance());
  }

  private <T> T append(int rangeId, JournalEntry.Builder entry, T response) {
    return RangeOwners.served(
        rangeId, await(owned(rangeId).append(entry.build(), engine -> response)));
  }

  private RangeHandle owned(int rangeId) {
    return ranges.find(rangeId).orElseThrow(() -> owners.notOwner(rangeId));
  }
}
