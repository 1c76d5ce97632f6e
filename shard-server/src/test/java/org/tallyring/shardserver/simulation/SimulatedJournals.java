package org.tallyring.shardserver.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;

/** A process's access to {@link InMemoryJournals} that are stored across the network. */
final class SimulatedJournals implements RangeJournals {
  static final String CALLS = "bookie calls";
  static final String FILES = "history files";
  static final String FILE_QUERIES = "queries of history files";
  static final String LOOKUPS = "event id lookups in history files";

  private final InMemoryJournals stored;
  private final Port bookies;
  private final RangeStore records;
  private final SimulatedThread thread;

  SimulatedJournals(
      InMemoryJournals stored, Port bookies, RangeStore records, SimulatedProcess process) {
    this.stored = stored;
    this.bookies = bookies;
    this.records = records;
    this.thread = process.newThread();
  }

  <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> handler) {
    thread.process.timeline.trace.count(CALLS);
    return bookies.call(thread, handler);
  }

  CompletableFuture<Boolean> roundTrip() {
    return call(() -> completedFuture(true));
  }

  /** Delays a read or a fence until the bookies respond. */
  private void whenReachable(Runnable task) {
    var _ =
        roundTrip()
            .whenComplete((done, failure) -> {
              if (failure == null) {
                task.run();
              } else {
                whenReachable(task);
              }
            });
  }

  @Override
  public CompletableFuture<RangeJournal> open(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    return follow(rangeId, owner, replay, executor).take();
  }

  @Override
  public JournalFollower follow(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    JournalFollower follower =
        stored.follow(
            records, rangeId, owner, replay, task -> whenReachable(() -> executor.execute(task)));
    return new JournalFollower() {
      @Override
      public CompletableFuture<Long> advance() {
        return follower.advance();
      }

      @Override
      public CompletableFuture<Void> prepare() {
        return call(follower::prepare);
      }

      @Override
      public CompletableFuture<RangeJournal> take() {
        return follower
            .take()
            .thenApply(taken -> new SimulatedJournal(taken, SimulatedJournals.this));
      }

      @Override
      public CompletableFuture<RangeJournal> takeHandedOff() {
        return take();
      }

      @Override
      public void stop() {
        follower.stop();
      }
    };
  }

  @Override
  public CompletableFuture<StoredJournal> stored(int rangeId) {
    return call(() -> stored.stored(rangeId));
  }

  @Override
  public boolean isCutOffFromBookies() {
    return !reachesBookies();
  }

  @Override
  public boolean reachesBookies() {
    return thread.process.linkTo(bookies.process).isOpen()
        && bookies.process.linkTo(thread.process).isOpen();
  }

  @Override
  public void allowFormat(int format) {
    stored.allowFormat(format);
  }

  @Override
  public HistoryStore history() {
    HistoryStore files = stored.history();
    return new HistoryStore() {
      @Override
      public byte[] read(long file, long offset, int length) {
        return files.read(file, offset, length);
      }

      @Override
      public HistoryFile describe(long file) {
        return files.describe(file);
      }

      @Override
      public Executor queries() {
        return reads(FILE_QUERIES);
      }

      @Override
      public Executor lookups() {
        return reads(LOOKUPS);
      }
    };
  }

  /** A read cannot block, so its task waits for the bookies before it starts. */
  private Executor reads(String kind) {
    return task -> {
      thread.process.timeline.trace.count(kind);
      whenReachable(task);
    };
  }

  /** A write cannot block either, so it fails during a partition. */
  HistoryFileWriter createHistoryFile(RangeJournal journal) {
    HistoryFileWriter file = journal.createHistoryFile();
    if (!thread.process.linkTo(bookies.process).isOpen()) {
      throw new HistoryException("the bookies did not respond");
    }
    thread.process.timeline.trace.count(FILES);
    return file;
  }

  @Override
  public void close() {}
}
