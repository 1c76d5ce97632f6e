package org.tallyring.shardserver.engine;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.history.StorageFormat;

/** Checks that both ways to restore a namespace's backup give its state. */
final class BackupChecks {

  private static final int CHUNK_BYTES = 256 << 10;

  private BackupChecks() {}

  /** Returns the head bytes of a range that has staged the backup. */
  static long assertRestores(FlushingEngine source, int range, long uid) {
    ByteString expected = portable(source.engine, uid);

    CapturedSnapshot backup =
        requireNonNull(source.engine.snapshots().captureWithReferences(uid, CHUNK_BYTES));
    assertThat(portable(RangeEngine.restore(range, backup.write(), source.files), uid))
        .isEqualTo(expected);
    backup = requireNonNull(source.engine.snapshots().captureWithReferences(uid, CHUNK_BYTES));
    NamespaceDefinition definition = requireNonNull(source.engine.reads().definition(uid));
    JournalEntry.Builder staged = JournalEntry.newBuilder().setStorageFormat(StorageFormat.LATEST);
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

  private static ByteString portable(RangeEngine engine, long uid) {
    return bytesOf(requireNonNull(engine.snapshots().captureNamespace(uid, CHUNK_BYTES)));
  }

  private static ByteString bytesOf(CapturedSnapshot snapshot) {
    return ByteString.copyFrom(snapshot.write().stream().map(ByteString::copyFrom).toList());
  }
}
