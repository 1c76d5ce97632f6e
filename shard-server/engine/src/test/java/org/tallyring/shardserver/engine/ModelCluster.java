package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * The ranges of a cluster with one namespace. Each range has an owner that flushes and crashes at
 * random, and a replica that applies the same entries and does neither.
 */
final class ModelCluster {

  private static final int CHUNK_BYTES = 1 << 16;

  private final RangeTable table;
  private final KeyHash hash = new KeyHash(Batches.NAMESPACE);
  private final List<FlushingEngine> owners = new ArrayList<>();
  private final List<RangeEngine> replicas = new ArrayList<>();
  private final int format;

  /** How far the times of new entries are ahead of the confirmed time. */
  long unconfirmedMillis;

  ModelCluster(int ranges, int format, long seed) {
    this.table = new RangeTable(ranges);
    this.format = format;
    for (int range = 0; range < ranges; range++) {
      owners.add(new FlushingEngine(range, seed + range));
      replicas.add(new RangeEngine(range, HistoryFiles.NONE, StorageFormat.INITIAL));
    }
  }

  void evict(FlushingEngine.Eviction eviction) {
    owners.forEach(owner -> owner.eviction = eviction);
  }

  int ranges() {
    return table.rangeCount();
  }

  int rangeOf(String key) {
    return table.rangeOf(hash.hash(Batches.bytes(key)));
  }

  FlushingEngine owner(int range) {
    return owners.get(range);
  }

  RangeEngine engineOf(String key) {
    return owner(rangeOf(key)).engine;
  }

  /** Whether a metric or the key table holds a key. */
  boolean holds(String key) {
    return engineOf(key).reads().matches(Rows.deleted(0, key, false).getKeysDeleted()).count() > 0;
  }

  /** Journals an entry that is not a batch. */
  void apply(int range, JournalEntry entry, long nowMillis) {
    JournalEntry stamped =
        entry.toBuilder()
            .setStorageFormat(format)
            .setAcceptedAtMillis(nowMillis)
            .setUnconfirmedMillis(unconfirmedMillis)
            .build();
    owner(range).apply(stamped);
    replicas.get(range).apply(stamped);
  }

  void applyEverywhere(JournalEntry entry, long nowMillis) {
    IntStream.range(0, ranges()).forEach(range -> apply(range, entry, nowMillis));
  }

  /** Admits and applies a batch, and returns its duplicate rows. Only the owner prefetches. */
  List<Integer> record(int range, AcceptedBatch received) {
    AcceptedBatch batch = received.toBuilder().setUnconfirmedMillis(unconfirmedMillis).build();
    RangeEngine engine = owner(range).engine;
    owner(range).prefetch(batch).release();
    owner(range).apply(Batches.entry(batch));
    replicas.get(range).apply(Batches.entry(batch));
    assertThat(replicas.get(range).duplicateRows(0))
        .as("duplicates in a replay")
        .isEqualTo(engine.duplicateRows(0));
    assertThat(replicas.get(range).results(0))
        .as("results in a replay")
        .isEqualTo(engine.results(0));
    return Arrays.stream(engine.duplicateRows(0)).boxed().toList();
  }

  /** Takes a named snapshot, and restores it into a new cluster. */
  ModelCluster restored(int ranges, NamespaceDefinition.Builder definition, long nowMillis) {
    return restored(ranges, definition, nowMillis, 64, FlushingEngine::step);
  }

  /** As above, and interrupts each owner after every {@code pieces} pieces. */
  ModelCluster restored(
      int ranges,
      NamespaceDefinition.Builder definition,
      long nowMillis,
      int pieces,
      Consumer<FlushingEngine> interruption) {
    ModelCluster target = new ModelCluster(ranges, format, nowMillis);
    target.evict(owner(0).eviction);
    target.unconfirmedMillis = unconfirmedMillis;
    JournalEntry defined = Rows.defined(definition);
    long[] sequences = new long[ranges];
    NamespaceSplit split =
        new NamespaceSplit(
            Batches.NAMESPACE,
            target.table,
            (range, piece) -> {
              target.apply(
                  range, HistoryTest.restored(defined, ++sequences[range], piece), nowMillis);
              if (sequences[range] % pieces == 0) {
                interruption.accept(target.owner(range));
              }
            });
    for (int range = 0; range < ranges(); range++) {
      split.begin(range, ranges());
      Objects.requireNonNull(
              owner(range).engine.snapshots().captureNamespace(Batches.UID, CHUNK_BYTES))
          .write(split::add);
    }
    for (int range = 0; range < ranges; range++) {
      assertThat(target.owner(range).engine.reads().restoredUpTo(Batches.UID))
          .isEqualTo(sequences[range]);
    }
    target.applyEverywhere(defined, nowMillis);
    return target;
  }

  void assertBackupsRestore() {
    for (int range = 0; range < ranges() && format >= 6; range++) {
      BackupChecks.assertRestores(owner(range), range, Batches.UID);
    }
  }

  void assertOwnersEqualReplicas() {
    for (int range = 0; range < ranges(); range++) {
      List<SnapshotPiece> owned = pieces(owner(range).engine);
      List<SnapshotPiece> replayed = pieces(replicas.get(range));
      // One by one, so that a failure prints only the first difference.
      for (int i = 0; i < Math.min(owned.size(), replayed.size()); i++) {
        assertThat(owned.get(i)).isEqualTo(replayed.get(i));
      }
      assertThat(owned).hasSameSizeAs(replayed);
    }
  }

  private static List<SnapshotPiece> pieces(RangeEngine engine) {
    List<SnapshotPiece> pieces = new ArrayList<>();
    for (byte[] chunk : engine.snapshots().write(CHUNK_BYTES)) {
      TamperedSnapshot.change(
          chunk,
          piece -> {
            pieces.add(piece);
            return piece;
          });
    }
    return pieces;
  }
}
