package org.tallyring.shardserver.engine.snapshot;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.deduplication.FrozenEventIds;
import org.tallyring.shardserver.engine.deduplication.FrozenSessions;
import org.tallyring.shardserver.engine.layer.BlobFlush;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFileWriter;

/**
 * A snapshot that names history files instead of holding their contents.
 *
 * <p>The range's writer creates it. Another thread writes {@link #cut}, which first writes all
 * frozen heads to new files. The writer then calls {@link #install}. If writing fails, the frozen
 * heads stay on the heap and the next checkpoint writes them.
 */
public final class RangeCheckpoint {

  /** With more namespaces, a ledger for each of their small files would slow flushes down. */
  private static final int MAX_UNSHARED_NAMESPACES = 4;

  private final EngineState state;
  private final FrozenSessions sessions;
  private final List<NamespaceFlush> namespaces = new ArrayList<>();
  private final List<LayerFlush> layers = new ArrayList<>();
  private final List<Supplier<DirectoryEntry>> entries = new ArrayList<>();
  private final List<Runnable> onInstall = new ArrayList<>();

  /** Null if no file is written. */
  private final @Nullable BlobFlush blobs;

  /** Returns null for a blob whose bytes go into the snapshot. */
  private final Function<Blob, Blob.@Nullable Location> locations;

  private final CapturedSnapshot.Parts parts = new CapturedSnapshot.Parts();
  private final CapturedSnapshot cut;
  private boolean purge;

  /** The first checkpoint after an upgrade can meet a full heap. */
  private long earlyPurgeBytes = 4 * EvictionCost.MAX_BYTES;

  /**
   * Cuts a state.
   *
   * @param newFile null to write no file, and to put frozen heads into the snapshot itself
   */
  public RangeCheckpoint(
      EngineState state, int maxChunkBytes, @Nullable Supplier<HistoryFileWriter> newFile) {
    this.state = state;
    sessions = state.sessions.frozen();
    if (newFile == null) {
      blobs = null;
      locations = Blob::location;
    } else {
      BlobFlush flush = new BlobFlush(state.history, newFile);
      boolean shares =
          state.history.isPaging()
              || (state.history.has(Feature.BLOBS)
                  && state.namespaces.all().size() > MAX_UNSHARED_NAMESPACES);
      blobs = flush;
      locations = flush::locationOf;
      parts.later(pieces -> flush(flush, shares ? flush::newFile : newFile));
      parts.later(pieces -> sessions.flush(state.history.files(), newFile));
      onInstall.add(sessions::install);
    }
    cut = SnapshotWriter.cut(state, maxChunkBytes, parts, this, held -> true);
  }

  /**
   * Cuts one namespace of a state, and writes no file. It holds its blobs, whose files are shared.
   */
  public RangeCheckpoint(EngineState state, HeldNamespace held, int maxChunkBytes) {
    this.state = state;
    sessions = state.sessions.frozen();
    blobs = null;
    locations = blob -> null;
    cut = SnapshotWriter.cutWithHead(state, held, maxChunkBytes, parts, this);
  }

  private void flush(BlobFlush shared, Supplier<HistoryFileWriter> newFile) {
    if (layers.size() > 1) {
      LayerFlush.shareLiveBytes(layers);
    }
    layers.forEach(each -> each.write(shared.files(), newFile));
    List<Blob> records = new ArrayList<>();
    List<Blob> others = new ArrayList<>();
    for (NamespaceFlush namespace : namespaces) {
      FrozenEventIds ids = namespace.eventIds();
      if (ids != null) {
        ids.flush(shared.files(), newFile);
      }
      others.addAll(namespace.blobs());
    }
    for (Supplier<DirectoryEntry> entry : entries) {
      records.add(entry.get().record());
      others.addAll(entry.get().blobs());
    }
    shared.write(records, others, purge);
    namespaces.removeIf(each -> !each.needsInstall());
  }

  /** See {@link LayerFlush#purge}. To be called before the snapshot is written. */
  public void purge() {
    purge = true;
    layers.forEach(LayerFlush::purge);
  }

  /** See {@link LayerFlush#skippedFiles}. Known after the snapshot was written. */
  public boolean skippedFiles() {
    return layers.stream().anyMatch(LayerFlush::skippedFiles)
        || (blobs != null && blobs.skippedFiles());
  }

  /** The snapshot, to be written once. */
  public CapturedSnapshot cut() {
    return cut;
  }

  /** The files that the snapshot names. Known after it was written. */
  public Set<Long> files() {
    return cut.files();
  }

  /** Replaces the frozen heads with the files that were written, which frees their heap. */
  public void install() {
    if (blobs != null) {
      blobs.install();
    }
    namespaces.forEach(each -> each.install(state.namespaces));
    onInstall.forEach(Runnable::run);
    state.namespaces.sizes().measureEntries();
  }

  FrozenSessions sessions() {
    return sessions;
  }

  /** Adds a namespace whose pieces follow. */
  NamespaceFlush add(NamespaceCounts namespace, int maxContentBytes) {
    if (layers.isEmpty() || state.history.has(Feature.BLOBS)) {
      layers.add(new LayerFlush());
    }
    NamespaceFlush added =
        new NamespaceFlush(namespace, layers.get(layers.size() - 1), blobs != null, parts);
    earlyPurgeBytes -= added.purgeEarly(earlyPurgeBytes);
    namespaces.add(added);
    parts.later(pieces -> added.blobs().forEach(blob -> write(blob, maxContentBytes, pieces)));
    return added;
  }

  /** Adds a namespace to the directory; false if the snapshot must hold its pieces instead. */
  boolean addToDirectory(HeldNamespace held, int maxContentBytes) {
    DirectoryEntry unchanged = held.entry();
    Supplier<DirectoryEntry> source =
        unchanged != null
            ? () -> unchanged
            : blobs == null ? null : state.namespaces.evictor().captureEntry(held, onInstall::add);
    if (source == null) {
      return false;
    }
    entries.add(source);
    parts.later(pieces -> {
      DirectoryEntry entry = source.get();
      write(entry.record(), maxContentBytes, pieces);
      entry.blobs().forEach(blob -> write(blob, maxContentBytes, pieces));
      parts.files.addAll(entry.ledgers());
      pieces.accept(DirectoryPieces.write(entry));
    });
    return true;
  }

  private void write(Blob blob, int maxContentBytes, Consumer<SnapshotPiece> pieces) {
    Blob.Location location = locations.apply(blob);
    if (location != null) {
      parts.files.add(location.file());
    }
    BlobPieces.write(blob, location, maxContentBytes, pieces);
  }
}
