package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotKeys;
import org.tallyring.proto.internal.v1.SnapshotMetricDeletions;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.Tombstone;
import org.tallyring.shardserver.engine.label.SnapshotChecks;
import org.tallyring.shardserver.engine.state.DeletedKeys;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.name.KeyRules;

/** Writes the frozen key slots of a namespace as snapshot pieces, and reads them back. */
final class KeyPieces {

  /** Upper bounds of the encoded size of a slot's columns, excluding its key. */
  private static final int LENGTH_BYTES = 3;

  private static final int NUMBER_BYTES = 5;

  private final KeyStore keys;
  private final int slots;
  private final DeletedKeys.Frozen deleted;
  private final @Nullable IntUnaryOperator lastDays;
  private final IntUnaryOperator addedAfter;
  private final boolean portable;

  /**
   * Freezes the slots.
   *
   * @param portable whether the keys will be redistributed to other ranges. A tombstone does not
   *     identify its key's range, so its slot is then written as free
   */
  KeyPieces(NamespaceCounts namespace, boolean portable) {
    KeyActivity activity = namespace.activity();
    this.keys = namespace.keys().frozenKeys();
    this.slots = namespace.keys().size();
    this.deleted = namespace.deletedKeys().frozen();
    this.lastDays = activity == null ? null : activity.frozen();
    this.addedAfter = namespace.deletedKeys().frozenAddedAfter();
    this.portable = portable;
  }

  /** The tombstone of a slot that is written as free; null for any other slot. */
  byte @Nullable [] omittedTombstone(int slot) {
    if (!portable || deleted.deletions().of(slot) == 0) {
      return null;
    }
    byte[] content = keys.get(slot);
    return Tombstone.is(content, 0, content.length) ? content : null;
  }

  void write(int maxContentBytes, Consumer<SnapshotPiece> pieces) {
    boolean withDeletions = !portable && deleted.deletions().count() > 0;
    int columnBytes =
        LENGTH_BYTES
            + (withDeletions ? 3 * NUMBER_BYTES : 0)
            + (lastDays == null ? 0 : NUMBER_BYTES);
    ByteString.Output bytes = ByteString.newOutput();
    SnapshotKeys.Builder piece = SnapshotKeys.newBuilder();
    byte[] key = new byte[KeyRules.MAX_LENGTH];
    int contentBytes = 0;
    for (int slot = 0; slot < slots; slot++) {
      int length = omittedTombstone(slot) == null ? keys.copy(slot, key, 0) : 0;
      if (contentBytes + length + columnBytes > maxContentBytes && contentBytes > 0) {
        emit(piece, bytes, pieces);
        contentBytes = 0;
      }
      contentBytes += length + columnBytes;
      bytes.write(key, 0, length);
      piece.addKeyLengths(length);
      if (withDeletions) {
        piece.addDeletedIn(deleted.deletions().of(slot)).addAddedAfter(addedAfter.applyAsInt(slot));
      }
      if (Tombstone.is(key, 0, length)) {
        piece.addDeletedAt(deleted.tickOf().applyAsInt(slot));
      }
      if (lastDays != null) {
        piece.addLastDays(lastDays.applyAsInt(slot));
      }
    }
    if (contentBytes > 0) {
      emit(piece, bytes, pieces);
    }
    if (withDeletions) {
      deleted.byMetric().forEach((metric, of) -> write(metric, of, maxContentBytes, pieces));
    }
  }

  private void write(
      String metric, DeletedKeys.OfMetric of, int maxContentBytes, Consumer<SnapshotPiece> pieces) {
    Iterator<List<Integer>> parts =
        Iterators.partition(
            IntStream.range(0, slots).filter(slot -> of.numbers().get(slot) > 0).iterator(),
            (maxContentBytes - metric.length()) / (3 * NUMBER_BYTES));
    while (parts.hasNext()) {
      SnapshotMetricDeletions.Builder piece =
          SnapshotMetricDeletions.newBuilder().setMetric(metric);
      for (int slot : parts.next()) {
        piece
            .addSlots(slot)
            .addDeletedIn(of.numbers().get(slot))
            .addIdsBefore(of.idsBefore().get(slot));
      }
      pieces.accept(SnapshotPiece.newBuilder().setMetricDeletions(piece).build());
    }
  }

  private static void emit(
      SnapshotKeys.Builder piece, ByteString.Output bytes, Consumer<SnapshotPiece> pieces) {
    pieces.accept(SnapshotPiece.newBuilder().setKeys(piece.setKeys(bytes.toByteString())).build());
    piece.clear();
    bytes.reset();
  }

  /**
   * Appends the slots in a piece to a namespace.
   *
   * @throws IllegalArgumentException if the piece is corrupt
   */
  static void read(NamespaceCounts namespace, SnapshotKeys piece, long ttlStartMillis) {
    checkColumns(piece);
    byte[] bytes = piece.getKeys().toByteArray();
    KeyActivity activity = namespace.activity();
    int start = 0;
    int tombstones = 0;
    for (int i = 0; i < piece.getKeyLengthsCount(); i++) {
      int length = piece.getKeyLengths(i);
      require(length >= 0 && length <= bytes.length - start, "the snapshot's keys are truncated");
      int slot = namespace.keys().size();
      require(
          namespace.keys().restoreSlot(bytes, start, length), "the snapshot has a duplicate key");
      int deletedIn = piece.getDeletedInCount() == 0 ? 0 : piece.getDeletedIn(i);
      if (deletedIn > 0) {
        namespace.deletedKeys().restore(slot, deletedIn);
      }
      if (piece.getAddedAfterCount() > 0) {
        namespace.deletedKeys().noteAdded(slot, piece.getAddedAfter(i));
      }
      if (Tombstone.is(bytes, start, length)) {
        require(
            deletedIn > 0 && tombstones < piece.getDeletedAtCount(),
            "the snapshot has a tombstone without a deletion");
        namespace.deletedKeys().restoreTick(slot, piece.getDeletedAt(tombstones++));
      }
      if (activity != null) {
        // A snapshot taken before the TTL was set has no activity days.
        activity.note(
            slot,
            piece.getLastDaysCount() == 0
                ? KeyActivity.dayOf(
                    Math.max(namespace.retention().watermarkMillis(), ttlStartMillis))
                : piece.getLastDays(i));
      }
      start += length;
    }
    SnapshotChecks.requireEqual("keys", start, bytes.length);
  }

  static void read(NamespaceCounts namespace, SnapshotMetricDeletions piece) {
    SnapshotChecks.requireEqual("deletedIn", piece.getDeletedInCount(), piece.getSlotsCount());
    SnapshotChecks.requireEqual("idsBefore", piece.getIdsBeforeCount(), piece.getSlotsCount());
    for (int i = 0; i < piece.getSlotsCount(); i++) {
      int slot = piece.getSlots(i);
      require(slot >= 0 && slot < namespace.keys().size(), "the snapshot deletes an unknown key");
      namespace
          .deletedKeys()
          .noteDeleted(piece.getMetric(), slot, piece.getDeletedIn(i), piece.getIdsBefore(i));
    }
  }

  /** Rejects a piece whose column lengths are inconsistent. */
  static void checkColumns(SnapshotKeys piece) {
    int count = piece.getKeyLengthsCount();
    require(
        (piece.getDeletedInCount() == 0 || piece.getDeletedInCount() == count)
            && piece.getAddedAfterCount() == piece.getDeletedInCount()
            && (piece.getLastDaysCount() == 0 || piece.getLastDaysCount() == count),
        "the snapshot's keys are incomplete");
  }
}
