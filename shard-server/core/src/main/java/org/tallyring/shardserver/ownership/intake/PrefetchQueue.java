package org.tallyring.shardserver.ownership.intake;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.shardserver.engine.Prefetch;

/**
 * Holds the writes of a range until they can be admitted, in the order of their arrival. The reads
 * of the first {@value #WINDOW} run concurrently. Confined to the range's loop.
 */
final class PrefetchQueue {

  /** Bounds the reads in flight, and the namespaces that waiting writes keep loaded. */
  private static final int WINDOW = 32;

  /** The result of an attempt to admit a write. */
  enum Attempt {
    DONE,
    NEEDS_READS,
    NEEDS_IDLE
  }

  /** A batch or a control entry. It releases its prefetch once it is {@link Attempt#DONE}. */
  abstract static class Write {
    final Prefetch prefetch;
    private boolean reading;
    private boolean prepared;

    Write(Prefetch prefetch) {
      this.prefetch = prefetch;
    }

    /** Advances the prefetch, and has no other effect; false if it must run. */
    abstract boolean prepare();

    abstract Attempt admit();

    abstract void reject(StatusRuntimeException error);

    /** Rejects the write because the range is lost. */
    abstract void abandon();
  }

  private final Executor loop;
  private final Executor reader;
  private final GroupAppend appends;
  private final Runnable onProgress;
  private final ArrayDeque<Write> waiting = new ArrayDeque<>();
  private boolean awaitsIdle;

  /** An admission can add a write, such as a clock entry. */
  private boolean advancing;

  PrefetchQueue(Executor loop, Executor reader, GroupAppend appends, Runnable onProgress) {
    this.loop = loop;
    this.reader = reader;
    this.appends = appends;
    this.onProgress = onProgress;
  }

  boolean isEmpty() {
    return waiting.isEmpty() && !advancing;
  }

  void add(Write write) {
    waiting.add(write);
    advance();
  }

  /** Must be called when nothing is queued for the journal or in flight any more. */
  void idle() {
    awaitsIdle = false;
    advance();
  }

  /** Admits the writes that are ready, or abandons all if the range is lost. */
  void advance() {
    if (advancing) {
      return;
    }
    advancing = true;
    try {
      do {
        while (isFirstReady()) {
          admitFirst();
        }
        prepareWindow();
      } while (isFirstReady());
    } finally {
      advancing = false;
    }
    onProgress.run();
  }

  private boolean isFirstReady() {
    return !waiting.isEmpty() && (appends.isLost() || !(awaitsIdle || waiting.element().reading));
  }

  private void admitFirst() {
    Write write = waiting.remove();
    if (appends.isLost()) {
      write.abandon();
      return;
    }
    Attempt attempt =
        write.prefetch.shouldWait() && !appends.isIdle() ? Attempt.NEEDS_IDLE : write.admit();
    Throwable failure = write.prefetch.failure();
    if (attempt == Attempt.NEEDS_IDLE) {
      waiting.addFirst(write);
      awaitsIdle = true;
    } else if (attempt == Attempt.NEEDS_READS && failure == null) {
      waiting.addFirst(write);
      read(write);
    } else if (attempt == Attempt.NEEDS_READS && failure != null) {
      write.prefetch.release();
      write.reject(HistoryQueries.unavailable("nothing was written: " + failure.getMessage()));
    }
    appends.flush();
  }

  private void prepareWindow() {
    if (waiting.size() < 2) {
      return;
    }
    long blobBytes = 0;
    for (Write write : ImmutableList.copyOf(Iterables.limit(waiting, WINDOW))) {
      if (!write.reading && !write.prepared && write.prefetch.failure() == null) {
        if (write.prefetch.shouldWait() || blobBytes >= HistoryQueries.MAX_BLOB_BYTES) {
          return;
        }
        write.prepared = write.prepare();
        if (!write.prepared) {
          read(write);
        }
      }
      blobBytes += write.prefetch.blobBytes();
    }
  }

  private void read(Write write) {
    write.reading = true;
    var _ =
        CompletableFuture.runAsync(write.prefetch::run, reader)
            .whenComplete((done, failure) ->
                loop.execute(() -> {
                  write.reading = false;
                  advance();
                }));
  }
}
