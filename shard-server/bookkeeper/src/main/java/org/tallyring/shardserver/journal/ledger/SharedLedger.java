package org.tallyring.shardserver.journal.ledger;

import com.google.protobuf.CodedOutputStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SharedEntries;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.loop.Loop;

/**
 * Group-commits small entries from all ranges of a process. Entries that arrive during a write are
 * bundled into the next one, and share its round trip and fsync. Thread-safe.
 *
 * <p>Entries are acknowledged in arrival order. After one fails, all later ones fail, and a failed
 * entry is in doubt. A stall counts as a failure; see {@link AppendQueue}.
 *
 * <p>Every bundle names the last checkpoint, where a recovery can start to read.
 */
final class SharedLedger {

  private static final int BUNDLE_BYTES = 64 << 10;
  private static final int MAX_IN_FLIGHT = 8;

  private record Waiting(SharedEntry entry, CompletableFuture<Void> written) {}

  private final WriteHandle ledger;
  private final Quorum quorum;
  private final Executor callbackExecutor;
  private final Consumer<SharedLedger> onCompletion;
  private List<Waiting> waiting = new ArrayList<>();
  private int waitingBytes;
  private boolean sending;

  /** Bundles in flight. */
  private final List<List<Waiting>> sent = new ArrayList<>();

  private final StallDetector stallDetector = new StallDetector();

  private long bytes;

  /** The number of acknowledged bundles. Their entry ids count from 0. */
  private long acknowledged;

  private long checkpointBegunAt;
  private long firstNeeded;
  private @Nullable Throwable failure;

  /**
   * Wraps a new ledger.
   *
   * @param callbackExecutor runs append callbacks in order. BookKeeper invokes them while holding
   *     locks that an append may need, and ranges append from their callbacks
   * @param onCompletion called after each bundle completes
   */
  SharedLedger(
      WriteHandle ledger,
      Quorum quorum,
      Executor callbackExecutor,
      Consumer<SharedLedger> onCompletion) {
    this.ledger = ledger;
    this.quorum = quorum;
    this.callbackExecutor = callbackExecutor;
    this.onCompletion = onCompletion;
  }

  long id() {
    return ledger.getId();
  }

  WriteHandle handle() {
    return ledger;
  }

  Quorum quorum() {
    return quorum;
  }

  /** Bytes sent so far. */
  synchronized long bytes() {
    return bytes;
  }

  /** The number of bundles acknowledged since the last checkpoint began. */
  synchronized long bundlesSinceCheckpoint() {
    return acknowledged - checkpointBegunAt;
  }

  /**
   * Lets a recovery skip the bundles that are acknowledged by now, once a flush succeeds.
   *
   * @param flush copies all entries that were appended before its call to the ranges' segments
   */
  void checkpoint(Supplier<CompletableFuture<?>> flush) {
    long end;
    synchronized (this) {
      end = acknowledged;
      checkpointBegunAt = end;
    }
    var _ = flush.get().thenRun(() -> onCheckpoint(end));
  }

  private synchronized void onCheckpoint(long end) {
    firstNeeded = Math.max(firstNeeded, end);
  }

  private synchronized SharedEntries.Builder newBundle() {
    return SharedEntries.newBuilder().setFirstNeededEntry(firstNeeded);
  }

  synchronized boolean hasFailed() {
    return failure != null;
  }

  /**
   * Appends an entry, bundled with those of other ranges from this event loop turn. Completes when
   * the ack quorum has it on stable storage.
   */
  CompletableFuture<Void> append(SharedEntry entry) {
    Waiting append = new Waiting(entry, new CompletableFuture<>());
    Throwable failed;
    boolean first;
    synchronized (this) {
      failed = failure;
      first = waiting.isEmpty();
      if (failed == null) {
        waiting.add(append);
        waitingBytes += entry.getSerializedSize();
      }
    }
    if (failed != null) {
      return CompletableFuture.failedFuture(failed);
    }
    if (first) {
      Loop.atEndOfTurn(this::send);
    }
    return append.written();
  }

  /** Appends an empty entry to prove that the ledger is still writable. */
  CompletableFuture<Void> confirm() {
    Waiting probe = new Waiting(SharedEntry.getDefaultInstance(), new CompletableFuture<>());
    List<Waiting> bundle = List.of(probe);
    synchronized (this) {
      noteSent(bundle);
    }
    ledger
        .appendAsync(newBundle().build().toByteArray())
        .whenCompleteAsync((entryId, failed) -> onBundleComplete(bundle, failed), callbackExecutor);
    return probe.written();
  }

  private void noteSent(List<Waiting> bundle) {
    if (sent.isEmpty()) {
      stallDetector.end();
    }
    sent.add(bundle);
  }

  /** Fails the in-flight entries if they have stalled; see {@link AppendQueue#loseIfStalled}. */
  void failIfStalled(int intervals) {
    List<List<Waiting>> stalled;
    synchronized (this) {
      if (stallDetector.check(!sent.isEmpty()) < intervals) {
        return;
      }
      stalled = List.copyOf(sent);
    }
    Throwable stallError =
        new IllegalStateException("shared ledger " + id() + ": the bookies stopped responding");
    stalled.forEach(bundle -> onBundleComplete(bundle, stallError));
  }

  /** Only one thread sends at a time, which preserves arrival order. */
  private void send() {
    while (true) {
      List<Waiting> bundle;
      synchronized (this) {
        boolean due =
            sent.isEmpty() || (waitingBytes >= BUNDLE_BYTES && sent.size() < MAX_IN_FLIGHT);
        if (sending || waiting.isEmpty() || !due) {
          return;
        }
        bundle = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
        noteSent(bundle);
        sending = true;
      }
      ByteBuf entry = written(bundle);
      int size = entry.readableBytes();
      CompletableFuture<Long> appended = ledger.appendAsync(entry);
      synchronized (this) {
        bytes += size;
        sending = false;
      }
      appended.whenCompleteAsync(
          (entryId, failed) -> onBundleComplete(bundle, failed), callbackExecutor);
    }
  }

  private ByteBuf written(List<Waiting> bundle) {
    SharedEntries.Builder entries = newBundle();
    bundle.forEach(each -> entries.addEntries(each.entry()));
    SharedEntries message = entries.build();
    int size = message.getSerializedSize();
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(size, size);
    CodedOutputStream output = CodedOutputStream.newInstance(bytes.internalNioBuffer(0, size));
    try {
      message.writeTo(output);
      output.flush();
    } catch (IOException e) {
      bytes.release();
      throw new UncheckedIOException(e);
    }
    return bytes.writerIndex(size);
  }

  private void onBundleComplete(List<Waiting> bundle, @Nullable Throwable failed) {
    List<Waiting> rejected = List.of();
    Throwable cause;
    synchronized (this) {
      if (!sent.removeIf(each -> each == bundle)) {
        // The stall check has already failed this bundle.
        return;
      }
      stallDetector.end();
      if (failure == null) {
        failure = failed;
      }
      cause = failure;
      if (cause == null) {
        acknowledged++;
      } else {
        rejected = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
      }
    }
    Loop.together(bytesOf(bundle), () -> bundle.forEach(each -> completeAppend(each, failed)));
    rejected.forEach(each -> completeAppend(each, cause));
    send();
    onCompletion.accept(this);
  }

  private static int bytesOf(List<Waiting> bundle) {
    int bytes = 0;
    for (Waiting each : bundle) {
      bytes += each.entry().getContent().size();
    }
    return bytes;
  }

  private static void completeAppend(Waiting append, @Nullable Throwable failed) {
    if (failed == null) {
      append.written().complete(null);
    } else {
      append.written().completeExceptionally(failed);
    }
  }

  CompletableFuture<Void> close() {
    return ledger.closeAsync();
  }
}
