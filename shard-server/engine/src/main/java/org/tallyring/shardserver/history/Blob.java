package org.tallyring.shardserver.history;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Immutable bytes of one namespace that are too few for a ledger. They start on the heap, and a
 * flush moves them into a file that namespaces share.
 *
 * <p>A blob acts as a history file with a negative id. Only the range's snapshot stores its
 * location, so compaction moves it without loading or rewriting what refers to it. Thread-safe, and
 * compared by identity.
 */
public final class Blob implements HistoryFiles {

  /** A position in a shared file of {@code fileBytes}. */
  public record Location(HistoryFiles files, long file, long fileBytes, long offset) {}

  private static final int OBJECT_BYTES = 80;

  /** G1 rounds an array of 512 KiB or more up to whole regions, which can double its heap. */
  private static final int MAX_ARRAY_BYTES = 256 << 10;

  private static final int PIECE_BYTES = 64 << 10;

  private final long id;
  private final int length;

  /** A byte array, a {@link ByteString} of smaller arrays, or a {@link Location}. */
  private volatile Object content;

  /** Takes ownership of an array. */
  public Blob(long id, byte[] bytes) {
    this.id = id;
    this.length = bytes.length;
    this.content = length <= MAX_ARRAY_BYTES ? bytes : inPieces(bytes);
  }

  private static ByteString inPieces(byte[] bytes) {
    ByteString all = ByteString.EMPTY;
    for (int at = 0; at < bytes.length; at += PIECE_BYTES) {
      all = all.concat(ByteString.copyFrom(bytes, at, Math.min(PIECE_BYTES, bytes.length - at)));
    }
    return all;
  }

  public Blob(long id, int length, Location location) {
    this.id = id;
    this.length = length;
    this.content = location;
  }

  /** Whether the file in a reference is a blob. */
  public static boolean isBlob(long file) {
    return file < 0;
  }

  public long id() {
    return id;
  }

  public int length() {
    return length;
  }

  /** Null while the bytes are on the heap. */
  public @Nullable Location location() {
    return content instanceof Location location ? location : null;
  }

  /** Points to a durable copy of the bytes. */
  public void moveTo(Location location) {
    content = location;
  }

  public long heapBytes() {
    return OBJECT_BYTES + (location() == null ? length : 0L);
  }

  /** All bytes, which the caller must not change. Blocks unless they are on the heap. */
  public byte[] readAll() {
    return content instanceof byte[] bytes ? bytes : read(id, 0, length);
  }

  @Override
  public <T> void readEach(List<T> items, Consumer<T> read) {
    (content instanceof Location location ? location.files : NONE).readEach(items, read);
  }

  @Override
  public byte[] read(long file, long offset, int count) {
    Objects.checkFromIndexSize(offset, count, length);
    Object current = content;
    if (current instanceof Location location) {
      try {
        return location.files.read(location.file, location.offset + offset, count);
      } catch (HistoryException e) {
        throw e.inBlob(id);
      }
    }
    return current instanceof ByteString pieces
        ? pieces.substring((int) offset, (int) offset + count).toByteArray()
        : Arrays.copyOfRange((byte[]) current, (int) offset, (int) offset + count);
  }
}
