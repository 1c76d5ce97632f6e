package org.tallyring.shardserver.engine.range;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SnapshotRestore;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.HistoryException;

/**
 * The namespaces of a range that are being restored. They are separate from the served ones, so
 * that no query sees a partial restore. Journaling a namespace's definition starts serving it.
 *
 * <p>A bad piece is detected only when it is applied, after it has been journaled, so it must not
 * fail the replay. Instead, every replay drops a restore whose piece is invalid or out of sequence,
 * and the sender finds the restore missing.
 */
public final class NamespaceRestores {

  /** The sequence number before the first piece. */
  static final long NO_SEQUENCE = 0;

  /**
   * A restore in progress.
   *
   * @param basedOnRevision the stored definition's revision when the restore began, or 0 for none
   */
  public record Restore(
      NamespaceCounts counts, String snapshot, long basedOnRevision, long[] lastSequence) {

    public Restore(NamespaceCounts counts, SnapshotRestore stored) {
      this(
          counts,
          stored.getSnapshot(),
          stored.getBasedOnRevision(),
          new long[] {stored.getSequence()});
    }

    public SnapshotRestore stored() {
      return SnapshotRestore.newBuilder()
          .setSequence(lastSequence[0])
          .setSnapshot(snapshot)
          .setBasedOnRevision(basedOnRevision)
          .build();
    }
  }

  private final Map<Long, Restore> byUid = new LinkedHashMap<>();

  /** The restores in progress, in the order of their first pieces. */
  public Collection<Restore> all() {
    return byUid.values();
  }

  /** Adds a restore that was in progress in the range's snapshot. */
  public void restore(Restore restore) {
    byUid.put(restore.counts.uid(), restore);
  }

  /** The partly restored namespace, or null if no piece has been applied. */
  @Nullable NamespaceCounts counts(long uid) {
    Restore restore = byUid.get(uid);
    return restore == null ? null : restore.counts;
  }

  /** The sequence number of a namespace's last applied piece, or {@link #NO_SEQUENCE}. */
  public long lastSequence(long uid) {
    Restore restore = byUid.get(uid);
    return restore == null ? NO_SEQUENCE : restore.lastSequence[0];
  }

  /**
   * Applies a piece, ignoring duplicates.
   *
   * @param merge adds snapshot pieces to a namespace and returns the sum of their absolute counts
   * @return an upper bound of what the piece adds to the sum of all absolute deltas
   */
  public long apply(
      NamespaceRestored piece,
      History history,
      ToLongBiFunction<NamespaceCounts, ByteString> merge) {
    long uid = piece.getNamespaceUid();
    Restore restore = byUid.get(uid);
    if (restore == null && piece.getSequence() == NO_SEQUENCE + 1) {
      restore = begin(piece, history);
      byUid.put(uid, restore);
    }
    if (restore == null || piece.getSequence() <= restore.lastSequence[0]) {
      return 0;
    }
    if (piece.getSequence() != restore.lastSequence[0] + 1) {
      byUid.remove(uid);
      return 0;
    }
    try {
      long absoluteSum = merge.applyAsLong(restore.counts, piece.getPieces());
      restore.lastSequence[0] = piece.getSequence();
      return absoluteSum;
    } catch (HistoryException unavailable) {
      // Not the piece's fault: a replay may be able to read the file, and must reach the same
      // state.
      throw unavailable;
    } catch (RuntimeException damaged) {
      byUid.remove(uid);
      return 0;
    }
  }

  private static Restore begin(NamespaceRestored piece, History history) {
    NamespaceDefinition definition = piece.getDefinition();
    NamespaceCounts counts =
        new NamespaceCounts(piece.getNamespaceUid(), definition.getName(), history);
    // Revision 0, so that the definition under which it will be served is always newer.
    counts.restore(definition.toBuilder().setRevision(0).build(), Long.MIN_VALUE, 0);
    return new Restore(
        counts, piece.getSnapshot(), piece.getBasedOnRevision(), new long[] {NO_SEQUENCE});
  }

  /**
   * Removes and returns the restore that a definition completes, if any. Also drops the restores of
   * the same name that began before the definition was stored, because they can no longer complete.
   */
  public @Nullable Restore finish(NamespaceDefinition definition) {
    Restore finished = byUid.remove(definition.getUid());
    byUid
        .values()
        .removeIf(other ->
            other.counts.name().equals(definition.getName())
                && other.basedOnRevision < definition.getRevision());
    return finished;
  }

  /** Abandons a restore. */
  public void drop(long uid) {
    byUid.remove(uid);
  }
}
