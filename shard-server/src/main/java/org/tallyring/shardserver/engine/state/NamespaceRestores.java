package org.tallyring.shardserver.engine.state;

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
import org.tallyring.shardserver.history.HistoryException;

/**
 * The namespaces of a range that are being restored. They are kept apart from those that are
 * served, so that no question can find one in part; a definition of theirs in the journal moves
 * them there.
 *
 * <p>What is wrong with a piece shows only when it is applied, and then it is in the journal for
 * good: so nothing here fails. A restore whose piece cannot be applied, or whose pieces do not
 * follow each other, is dropped, by every replay alike, and whoever sent the piece finds that it is
 * not here.
 */
public final class NamespaceRestores {

  /** No piece was applied. */
  static final long NOTHING = 0;

  /**
   * One restore.
   *
   * @param basedOnRevision the stored definition's revision when it began, 0 for none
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

  /** All that are under way, in the order of their first pieces. */
  public Collection<Restore> all() {
    return byUid.values();
  }

  /** Adds one that a range's snapshot holds. */
  public void restore(Restore restore) {
    byUid.put(restore.counts.uid(), restore);
  }

  /** What was applied of a namespace so far; null if nothing was. */
  @Nullable NamespaceCounts counts(long uid) {
    Restore restore = byUid.get(uid);
    return restore == null ? null : restore.counts;
  }

  /** The last piece applied of a namespace, or {@link #NOTHING}. */
  public long lastSequence(long uid) {
    Restore restore = byUid.get(uid);
    return restore == null ? NOTHING : restore.lastSequence[0];
  }

  /**
   * Applies a piece; one that was applied before changes nothing.
   *
   * @param merge adds snapshot pieces to a namespace and returns the sum of their absolute counts
   * @return what the piece adds to the sum of all absolute deltas, at most
   */
  public long apply(
      NamespaceRestored piece,
      History history,
      ToLongBiFunction<NamespaceCounts, ByteString> merge) {
    long uid = piece.getNamespaceUid();
    Restore restore = byUid.get(uid);
    if (restore == null && piece.getSequence() == NOTHING + 1) {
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
      // No property of the piece: a replay may read the file, and must reach the same state.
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
    // Of no revision: the one that it will be served under is newer in any case.
    counts.restore(definition.toBuilder().setRevision(0).build(), Long.MIN_VALUE);
    return new Restore(
        counts, piece.getSnapshot(), piece.getBasedOnRevision(), new long[] {NOTHING});
  }

  /**
   * Takes out the restore that a definition makes served, if there is one, and drops those that it
   * makes void: they began before it was stored, so their own definitions can never be.
   */
  public @Nullable Restore finish(NamespaceDefinition definition) {
    Restore finished = byUid.remove(definition.getUid());
    byUid
        .values()
        .removeIf(
            other ->
                other.counts.name().equals(definition.getName())
                    && other.basedOnRevision < definition.getRevision());
    return finished;
  }

  /** Gives a restore up. */
  public void drop(long uid) {
    byUid.remove(uid);
  }
}
