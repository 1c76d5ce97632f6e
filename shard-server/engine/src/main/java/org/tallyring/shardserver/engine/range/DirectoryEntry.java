package org.tallyring.shardserver.engine.range;

import com.google.common.primitives.ImmutableLongArray;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.history.Blob;

/**
 * The stored form of a namespace, and all that its range needs to know while it is not loaded.
 * Immutable.
 *
 * @param definition null if the journal has none
 * @param quotaBytes the heap that counts against {@code max_memory}
 * @param expiryDueMillis the journal time at which all event ids have expired, or {@link
 *     #NO_EXPIRY}
 * @param unsealed see {@link WindowSealing#unsealed}
 * @param record the namespace's snapshot pieces, without the definition
 * @param blobs all blobs that the record refers to
 * @param ledgers all other history files that it refers to
 */
public record DirectoryEntry(
    long uid,
    @Nullable NamespaceDefinition definition,
    NamespaceReport report,
    long quotaBytes,
    long expiryDueMillis,
    ImmutableLongArray unsealed,
    Blob record,
    List<Blob> blobs,
    List<Long> ledgers) {

  static final long NO_EXPIRY = Long.MAX_VALUE;

  private static final int OBJECT_BYTES = 120;

  long heapBytes() {
    long bytes =
        OBJECT_BYTES
            + record.heapBytes()
            + (long) Long.BYTES * unsealed.length()
            + 3L * Long.BYTES * ledgers.size();
    for (Blob blob : blobs) {
      bytes += blob.heapBytes();
    }
    return bytes;
  }

  DirectoryEntry withUnsealed(ImmutableLongArray windows) {
    return new DirectoryEntry(
        uid, definition, report, quotaBytes, expiryDueMillis, windows, record, blobs, ledgers);
  }
}
