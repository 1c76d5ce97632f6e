package org.tallyring.shardserver.ownership.intake;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Tests that a range reads only a few large records of evicted namespaces at once. */
final class BlobReadsTest {

  private static final int TENANTS = 8;

  private final InMemoryHistory files = new InMemoryHistory();
  private final RangeEngine engine = new RangeEngine(0, files, StorageFormat.LATEST);
  private final ManualScheduler loop = new ManualScheduler();
  private final ManualScheduler reader = new ManualScheduler();

  /** Each record has 400 KB. */
  @BeforeEach
  void evictTenantsToFiles() {
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = Batches.batch().namespace(uid, "t" + uid).row("known", uid);
      for (int i = 0; i < 200; i++) {
        batch.row(i + "x".repeat(2_000), 1);
      }
      engine.apply(batch.entry());
    }
    engine.evictAll();
    AtomicLong lastFile = new AtomicLong();
    RangeCheckpoint checkpoint =
        engine.history().checkpoint(1 << 20, () -> files.create(lastFile.incrementAndGet()));
    checkpoint.cut().write();
    checkpoint.install();
  }

  @Test
  void queriesWaitUntilTheWriterHasLoadedTheRecordsBeforeThem() {
    HistoryQueries queries = new HistoryQueries(engine, loop, reader, () -> true);
    List<CompletableFuture<@Nullable Long>> counts =
        LongStream.rangeClosed(1, TENANTS).mapToObj(uid -> queries.run(() -> count(uid))).toList();

    assertThat(mostConcurrentReads()).isEqualTo(2);
    assertThat(counts.stream().map(CompletableFuture::join))
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
  }

  @Test
  void writesPrefetchOnlyAFewRecords() {
    PrefetchQueue queue = new PrefetchQueue(loop, reader, idleAppends(), () -> {});
    List<Long> admitted = new ArrayList<>();
    LongStream.rangeClosed(1, TENANTS).forEach(uid -> queue.add(write(uid, admitted)));

    assertThat(mostConcurrentReads()).isEqualTo(3);
    assertThat(admitted).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
  }

  private long count(long uid) {
    return engine
        .reads()
        .count(uid, Batches.METRIC, Interval.window(WindowLevel.ALL, 0), Batches.bytes("known"));
  }

  /** Runs all work. */
  private int mostConcurrentReads() {
    int most = 0;
    while (!reader.isIdle()) {
      most = Math.max(most, reader.waiting());
      reader.runAll();
      loop.runAll();
    }
    return most;
  }

  private GroupAppend idleAppends() {
    RangeHarness harness = new RangeHarness();
    CompletableFuture<RangeJournal> journal =
        harness.journals.follow(0, "shard-1", new RecordingReplay(), harness.loop).take();
    harness.settle();
    return new GroupAppend(
        engine,
        journal.join(),
        loop,
        harness.meters,
        RangeHarness.unusedLease(),
        (position, entry) -> {},
        acknowledged -> {},
        () -> {},
        lost -> {});
  }

  private PrefetchQueue.Write write(long uid, List<Long> admitted) {
    return new PrefetchQueue.Write(engine.history().prefetch()) {
      @Override
      boolean prepare() {
        return prefetch.load(uid);
      }

      @Override
      PrefetchQueue.Attempt admit() {
        if (!prepare()) {
          return PrefetchQueue.Attempt.NEEDS_READS;
        }
        admitted.add(uid);
        prefetch.release();
        return PrefetchQueue.Attempt.DONE;
      }

      @Override
      void reject(StatusRuntimeException error) {
        throw error;
      }

      @Override
      void abandon() {
        throw new AssertionError("the range is not lost");
      }
    };
  }
}
