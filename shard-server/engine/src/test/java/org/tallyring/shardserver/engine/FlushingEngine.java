package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * An engine that starts, fails, completes and recovers from checkpoints at random. Unreferenced
 * files are deleted immediately, so a stale reference fails.
 */
final class FlushingEngine {

  /** When namespaces are evicted although they are in use. */
  enum Eviction {
    NEVER,
    RANDOM,
    CONSTANT
  }

  static final int RANGE = 3;

  final InMemoryHistory files = new InMemoryHistory();
  RangeEngine engine;
  Eviction eviction = Eviction.NEVER;

  private final int rangeId;
  private final Random random;
  private long lastFile;
  private long idleAtMillis;
  private @Nullable RangeCheckpoint open;
  private @Nullable List<byte[]> written;
  private final List<JournalEntry> sinceCut = new ArrayList<>();

  FlushingEngine(long seed) {
    this(RANGE, seed);
  }

  FlushingEngine(int rangeId, long seed) {
    this.rangeId = rangeId;
    engine = new RangeEngine(rangeId, files, StorageFormat.INITIAL);
    random = new Random(seed);
  }

  static JournalEntry withHistory(JournalEntry entry) {
    return entry.toBuilder().setStorageFormat(StorageFormat.LATEST).build();
  }

  void apply(JournalEntry entry) {
    engine.apply(entry);
    sinceCut.add(entry);
    maybeEvict();
  }

  /** Random eviction starts late, so that it meets namespaces that have layers and runs. */
  private void maybeEvict() {
    if (eviction == Eviction.CONSTANT
        || (eviction == Eviction.RANDOM && lastFile > 3 && random.nextInt(3) == 0)) {
      engine.evictAll();
    }
  }

  /** Fetches what a batch needs, as admission does. The caller must release the result. */
  Prefetch prefetch(AcceptedBatch batch) {
    long uid = batch.getNamespaceUid();
    NamespaceDefinition definition =
        Objects.requireNonNullElse(
            engine.reads().definition(uid), NamespaceDefinition.getDefaultInstance());
    Prefetch prefetch = engine.history().prefetch();
    while (!withoutFiles(
        () -> prefetch.load(uid) && prefetch.prepare(batch, Batches.columns(batch), definition))) {
      prefetch.run();
      assertThat(prefetch.failure()).isNull();
    }
    EventIdLookup lookup = prefetch.lookup();
    if (lookup != null) {
      engine.history().expect(batch, lookup);
    }
    return prefetch;
  }

  private <T> T withoutFiles(Supplier<T> onWriter) {
    files.setUnavailable(true);
    try {
      return onWriter.get();
    } finally {
      files.setUnavailable(false);
    }
  }

  /** Takes the next step of a checkpoint, so that entries and queries fall between all steps. */
  void step() {
    evictIdle();
    maybeEvict();
    if (open == null) {
      cut(random.nextInt(4) > 0);
    } else if (written == null) {
      write(open, random.nextInt(6) == 0);
    } else {
      end(open, written, random.nextInt(3) == 0);
    }
  }

  /** Evicts namespaces as if they had been idle. */
  void evictIdle() {
    idleAtMillis += 3_600_000;
    engine.evict(0, 1L << 40, idleAtMillis);
  }

  /** Moves the whole head to files. */
  void flush() {
    write(cut(true), false);
    end(Objects.requireNonNull(open), Objects.requireNonNull(written), false);
  }

  /** As {@link #flush}, for an erasure. */
  void purge() {
    RangeCheckpoint checkpoint = cut(true);
    checkpoint.purge();
    end(checkpoint, checkpoint.cut().write(), false);
  }

  /** Flushes, and continues from the snapshot. */
  void restart() {
    RangeCheckpoint checkpoint = cut(true);
    end(checkpoint, checkpoint.cut().write(), true);
  }

  private RangeCheckpoint cut(boolean freeze) {
    if (freeze) {
      engine.history().freeze();
    }
    sinceCut.clear();
    open = engine.history().checkpoint(4096 << random.nextInt(8), () -> files.create(++lastFile));
    return open;
  }

  private void write(RangeCheckpoint checkpoint, boolean failing) {
    files.setUnavailable(failing);
    try {
      written = checkpoint.cut().write();
    } catch (HistoryException expected) {
      assertThat(failing).isTrue();
      open = null;
    }
    files.setUnavailable(false);
  }

  private void end(RangeCheckpoint checkpoint, List<byte[]> chunks, boolean crash) {
    checkpoint.install();
    assertThat(checkpoint.files()).containsAll(engine.history().files());
    files.files().stream()
        .filter(file -> !checkpoint.files().contains(file))
        .forEach(files::delete);
    if (crash) {
      engine = RangeEngine.restore(rangeId, chunks, files);
      sinceCut.forEach(engine::apply);
    }
    open = null;
    written = null;
  }

  /** Runs a query as a shard does. Files cannot be read while the writer runs it. */
  <T> T deferred(Function<RangeEngine, T> query) {
    DeferredReads reads = new DeferredReads();
    while (true) {
      try {
        T result = withoutFiles(() -> engine.history().attempt(reads, () -> query.apply(engine)));
        if (reads.isComplete()) {
          return result;
        }
      } catch (RuntimeException e) {
        if (reads.isComplete() || e instanceof HistoryException) {
          throw e;
        }
      }
      reads.runMissing();
    }
  }
}
