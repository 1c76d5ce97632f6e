package org.tallyring.shardserver.journal.ledger;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SharedEntries;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.loop.Loop;

/**
 * A ledger that takes small entries of all ranges of a process, as many at once as have come while
 * the bookies wrote the ones before. So a message to a bookie, its fsync and the way back serve all
 * ranges that have something at the time. Thread-safe.
 *
 * <p>Entries are acknowledged in the order in which they came. After one has failed all later ones
 * fail; whether a failed one is in the ledger is not known. No answer for a while is a failure, see
 * {@link AppendQueue}.
 */
final class SharedLedger {

  private static final int BUNDLE_BYTES = 64 << 10;
  private static final int MOST_IN_FLIGHT = 8;

  private record Waiting(SharedEntry entry, CompletableFuture<Void> written) {}

  private final WriteHandle ledger;
  private final Quorum quorum;
  private final Executor answering;
  private final Consumer<SharedLedger> onAnswer;
  private List<Waiting> waiting = new ArrayList<>();
  private int waitingBytes;
  private boolean sending;

  /** What is sent and not answered. */
  private final List<List<Waiting>> sent = new ArrayList<>();

  private final StallDetector silence = new StallDetector();

  private long bytes;
  private @Nullable Throwable failure;

  /**
   * Takes entries into a new ledger.
   *
   * @param answering handles the bookies' answers, in order. BookKeeper tells them while it holds
   *     locks that an append may want, and what ranges do with an answer includes appends
   * @param onAnswer called after each answer of the bookies
   */
  SharedLedger(
      WriteHandle ledger, Quorum quorum, Executor answering, Consumer<SharedLedger> onAnswer) {
    this.ledger = ledger;
    this.quorum = quorum;
    this.answering = answering;
    this.onAnswer = onAnswer;
  }

  long id() {
    return ledger.getId();
  }

  Quorum quorum() {
    return quorum;
  }

  /** Bytes sent so far. */
  synchronized long bytes() {
    return bytes;
  }

  synchronized boolean hasFailed() {
    return failure != null;
  }

  /**
   * Writes an entry, with those that other ranges have in this turn; completes when the ack quorum
   * has it on stable storage.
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

  /** Completes when the ledger has taken an entry that was sent after this call. */
  CompletableFuture<Void> confirm() {
    Waiting nothing = new Waiting(SharedEntry.getDefaultInstance(), new CompletableFuture<>());
    List<Waiting> bundle = List.of(nothing);
    synchronized (this) {
      noteSent(bundle);
    }
    ledger
        .appendAsync(SharedEntries.getDefaultInstance().toByteArray())
        .whenCompleteAsync((entryId, failed) -> answered(bundle, failed), answering);
    return nothing.written();
  }

  private void noteSent(List<Waiting> bundle) {
    if (sent.isEmpty()) {
      silence.end();
    }
    sent.add(bundle);
  }

  /** Fails if entries are under way and none is answered, see {@link AppendQueue#loseIfSilent}. */
  void failIfSilent(int intervals) {
    List<List<Waiting>> unanswered;
    synchronized (this) {
      if (silence.look(!sent.isEmpty()) < intervals) {
        return;
      }
      unanswered = List.copyOf(sent);
    }
    Throwable unheard =
        new IllegalStateException("shared ledger " + id() + ": the bookies stopped responding");
    unanswered.forEach(bundle -> answered(bundle, unheard));
  }

  /** One thread at a time sends, so that the ledger has the entries in the order they came. */
  private void send() {
    while (true) {
      List<Waiting> bundle;
      synchronized (this) {
        boolean due =
            sent.isEmpty() || (waitingBytes >= BUNDLE_BYTES && sent.size() < MOST_IN_FLIGHT);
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
      appended.whenCompleteAsync((entryId, failed) -> answered(bundle, failed), answering);
    }
  }

  private static ByteBuf written(List<Waiting> bundle) {
    SharedEntries.Builder entries = SharedEntries.newBuilder();
    bundle.forEach(each -> entries.addEntries(each.entry()));
    SharedEntries message = entries.build();
    int size = message.getSerializedSize();
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(size, size);
    CodedOutputStream output = CodedOutputStream.newInstance(bytes.internalNioBuffer(0, size));
    try {
      message.writeTo(output);
      output.flush();
    } catch (IOException noRoom) {
      bytes.release();
      throw new UncheckedIOException(noRoom);
    }
    return bytes.writerIndex(size);
  }

  private void answered(List<Waiting> bundle, @Nullable Throwable failed) {
    List<Waiting> hopeless = List.of();
    Throwable cause;
    synchronized (this) {
      if (!sent.removeIf(each -> each == bundle)) {
        // It was answered as failed for want of an answer.
        return;
      }
      silence.end();
      if (failure == null) {
        failure = failed;
      }
      cause = failure;
      if (cause != null) {
        hopeless = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
      }
    }
    Loop.together(bytesOf(bundle), () -> bundle.forEach(each -> answer(each, failed)));
    hopeless.forEach(each -> answer(each, cause));
    send();
    onAnswer.accept(this);
  }

  private static int bytesOf(List<Waiting> bundle) {
    int bytes = 0;
    for (Waiting each : bundle) {
      bytes += each.entry().getContent().size();
    }
    return bytes;
  }

  private static void answer(Waiting append, @Nullable Throwable failed) {
    if (failed == null) {
      append.written().complete(null);
    } else {
      append.written().completeExceptionally(failed);
    }
  }

  /** Content that is not copied; the array must not change any more. */
  static ByteString content(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** Ends the ledger. */
  CompletableFuture<Void> close() {
    return ledger.closeAsync();
  }
}
