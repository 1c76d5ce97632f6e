package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.snapshot.Checkpoint;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * An engine that starts, fails, completes and recovers from checkpoints at random. Unreferenced
 * files are deleted immediately, so a stale reference fails.
 */
final class FlushingEngine {

  static final int RANGE = 3;

  final InMemoryHistory files = new InMemoryHistory();
  RangeEngine engine;

  private final int rangeId;
  private final Random random;
  private long lastFile;
  private long packedAtMillis;
  private @Nullable Checkpoint open;
  private @Nullable List<byte[]> written;
  private final List<JournalEntry> sinceCut = new ArrayList<>();

  FlushingEngine(long seed) {
    this(RANGE, seed);
  }

  FlushingEngine(int rangeId, long seed) {
    this.rangeId = rangeId;
    engine = new RangeEngine(rangeId, files);
    random = new Random(seed);
  }

  static JournalEntry withHistory(JournalEntry entry) {
    return entry.toBuilder().setStorageFormat(StorageFormat.LATEST).build();
  }

  void apply(JournalEntry entry) {
    engine.apply(entry);
    sinceCut.add(entry);
  }

  /** Takes the next step of a checkpoint, so that entries and queries fall between all steps. */
  void step() {
    pack();
    if (open == null) {
      cut(random.nextInt(4) > 0);
    } else if (written == null) {
      write(open, random.nextInt(6) == 0);
    } else {
      end(open, written, random.nextInt(3) == 0);
    }
  }

  /** Packs the small namespaces as if they had been idle. */
  void pack() {
    packedAtMillis += 3_600_000;
    engine.pack(0, packedAtMillis);
  }

  /** Moves the whole head to files. */
  void flush() {
    write(cut(true), false);
    end(Objects.requireNonNull(open), Objects.requireNonNull(written), false);
  }

  private Checkpoint cut(boolean freeze) {
    if (freeze) {
      engine.history().freeze();
    }
    sinceCut.clear();
    open = engine.history().checkpoint(4096 << random.nextInt(8), () -> files.create(++lastFile));
    return open;
  }

  private void write(Checkpoint checkpoint, boolean failing) {
    files.setUnavailable(failing);
    try {
      written = checkpoint.cut().write();
    } catch (HistoryException expected) {
      assertThat(failing).isTrue();
      open = null;
    }
    files.setUnavailable(false);
  }

  private void end(Checkpoint checkpoint, List<byte[]> chunks, boolean crash) {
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
      files.setUnavailable(true);
      T result = engine.history().attempt(reads, () -> query.apply(engine));
      files.setUnavailable(false);
      if (reads.isComplete()) {
        return result;
      }
      reads.runMissing();
    }
  }
}
