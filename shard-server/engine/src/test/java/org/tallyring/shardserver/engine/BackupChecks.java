package org.tallyring.shardserver.engine;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.StorageFormat;

/** Checks that both forms of a namespace's backup have its state. */
final class BackupChecks {

  private static final int CHUNK_BYTES = 256 << 10;

  private BackupChecks() {}

  /** Returns the head bytes of a range that has staged the backup. */
  static long assertRestores(FlushingEngine source, int range, long uid) {
    ByteString expected = portable(source.engine, uid);
    assertThat(portable(throughFormat5(source, range, uid), uid))
        .as("format 5")
        .isEqualTo(expected);

    CapturedSnapshot backup =
        requireNonNull(source.engine.snapshots().captureWithReferences(uid, CHUNK_BYTES));
    NamespaceDefinition definition = requireNonNull(source.engine.reads().definition(uid));
    JournalEntry.Builder staged = JournalEntry.newBuilder().setStorageFormat(StorageFormat.V6);
    staged
        .getNamespaceRestoredBuilder()
        .setNamespaceUid(uid)
        .setSequence(1)
        .setDefinition(definition)
        .setWholeState(true)
        .setPieces(bytesOf(backup));
    FlushingEngine target = new FlushingEngine(range, uid);
    target.apply(staged.build());
    long headBytes = target.engine.history().headBytes();
    target.restart();
    target.apply(staged.build());
    assertThat(target.engine.reads().restoredUpTo(uid)).isEqualTo(backup.files().isEmpty() ? 1 : 0);
    if (backup.files().isEmpty()) {
      target.apply(Batches.definition(definition.toBuilder()));
      target.engine.evictAll();
      target.restart();
      assertThat(portable(target.engine, uid)).as("whole state").isEqualTo(expected);
    }
    return headBytes;
  }

  private static RangeEngine throughFormat5(FlushingEngine source, int range, long uid) {
    Map<Long, Blob> blobs = new HashMap<>();
    CapturedSnapshot backup =
        requireNonNull(source.engine.snapshots().captureInFormat5(uid, CHUNK_BYTES, blobs));
    return RangeEngine.restore(
        range,
        backup.write(),
        (file, offset, length) ->
            (backup.files().contains(file) ? source.files : requireNonNull(blobs.get(file)))
                .read(file, offset, length));
  }

  private static ByteString portable(RangeEngine engine, long uid) {
    return bytesOf(requireNonNull(engine.snapshots().captureNamespace(uid, CHUNK_BYTES)));
  }

  private static ByteString bytesOf(CapturedSnapshot snapshot) {
    return ByteString.copyFrom(snapshot.write().stream().map(ByteString::copyFrom).toList());
  }
}
