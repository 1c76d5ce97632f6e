package org.tallyring.shardserver.engine.layer;

import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.BlobTable;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * Writes a range's blobs to shared files, and compacts those files by copying bytes. A blob that
 * cannot be read stays where it is.
 *
 * <p>One thread writes, and the range's writer then calls {@link #install}. Until then existing
 * blobs do not move, because a failed flush deletes its files.
 */
public final class BlobFlush {

  /** A larger file gets a ledger of its own. */
  private static final int MAX_BLOB_BYTES = 512 << 10;

  private final History history;
  private final Supplier<HistoryFileWriter> newLedger;

  /** The results of {@link #newFile}, which no engine sees before the flush has succeeded. */
  private final BlobTable created;

  private final Output longLived = new Output();
  private final Map<Blob, Blob.Location> moves = new HashMap<>();
  private final Set<Long> unreadableFiles = new HashSet<>();

  public BlobFlush(History history, Supplier<HistoryFileWriter> newLedger) {
    this.history = history;
    this.newLedger = newLedger;
    this.created = new BlobTable(history.files(), List.of());
  }

  /** Starts a file of one namespace, which becomes a blob if it stays small. */
  public HistoryFileWriter newFile() {
    return new SpillingWriter();
  }

  /** Reads the results of {@link #newFile}. */
  public HistoryFiles files() {
    return created;
  }

  /**
   * Stores all blobs that a snapshot refers to. Blocks.
   *
   * @param records get separate files, because the next write to a namespace replaces its record
   * @param purge whether to rewrite every file that has any dead bytes
   */
  public void write(List<Blob> records, List<Blob> others, boolean purge) {
    write(others.stream().filter(blob -> !created.contains(blob)).toList(), longLived, purge);
    write(records, new Output(), purge);
  }

  private void write(List<Blob> blobs, Output output, boolean purge) {
    Compaction compaction = new Compaction();
    for (Blob blob : blobs) {
      Blob.Location location = blob.location();
      if (location != null) {
        compaction.add(location.file(), location.fileBytes(), blob.length());
      }
    }
    Set<Long> rewritten = compaction.choose(purge);
    for (Blob blob : blobs) {
      Blob.Location location = blob.location();
      if (location == null) {
        output.append(blob);
      } else if (rewritten.contains(location.file())
          && !unreadableFiles.contains(location.file())) {
        try {
          output.append(blob);
        } catch (HistoryException e) {
          if (e.unreadableFile().isEmpty()) {
            throw e;
          }
          unreadableFiles.add(location.file());
        }
      }
    }
    output.finish();
  }

  /** Whether {@link #write} left blobs in place because it could not read them. */
  public boolean skippedFiles() {
    return !unreadableFiles.isEmpty();
  }

  /** The location of a blob after {@link #write}. */
  public Blob.Location locationOf(Blob blob) {
    return Objects.requireNonNull(moves.getOrDefault(blob, blob.location()));
  }

  /** Points the blobs to their new files, which frees the heap of new ones. */
  public void install() {
    moves.forEach(Blob::moveTo);
  }

  /** Writes blobs to a sequence of files. */
  private final class Output {
    private final Map<Blob, Long> offsets = new HashMap<>();
    private @Nullable HistoryFileWriter file;

    void append(Blob blob) {
      byte[] bytes = blob.readAll();
      if (file == null) {
        file = newLedger.get();
      }
      offsets.put(blob, file.size());
      file.append(bytes, bytes.length);
      if (file.size() >= Compaction.FILE_BYTES) {
        finish();
      }
    }

    void finish() {
      HistoryFileWriter finished = file;
      if (finished == null) {
        return;
      }
      finished.finish();
      offsets.forEach((blob, offset) -> {
        var location = new Blob.Location(history.files(), finished.id(), finished.size(), offset);
        if (created.contains(blob)) {
          blob.moveTo(location);
        } else {
          moves.put(blob, location);
        }
      });
      offsets.clear();
      file = null;
    }
  }

  /** Buffers a file until it ends or needs a ledger. */
  private final class SpillingWriter implements HistoryFileWriter {
    private final long blobId = history.nextBlobId();
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private @Nullable HistoryFileWriter ledger;

    @Override
    public long id() {
      return ledger == null ? blobId : ledger.id();
    }

    @Override
    public long size() {
      return ledger == null ? buffer.size() : ledger.size();
    }

    @Override
    public void append(byte[] bytes, int length) {
      if (ledger == null && length > MAX_BLOB_BYTES - buffer.size()) {
        ledger = newLedger.get();
        ledger.append(buffer.toByteArray(), buffer.size());
      }
      if (ledger == null) {
        buffer.write(bytes, 0, length);
      } else {
        ledger.append(bytes, length);
      }
    }

    @Override
    public void finish() {
      if (ledger != null) {
        ledger.finish();
      } else if (buffer.size() > 0) {
        Blob blob = new Blob(blobId, buffer.toByteArray());
        created.add(blob);
        longLived.append(blob);
      }
    }
  }
}
