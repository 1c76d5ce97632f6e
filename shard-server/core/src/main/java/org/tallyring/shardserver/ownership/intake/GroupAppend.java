package org.tallyring.shardserver.ownership.intake;

import io.micrometer.core.instrument.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.ownership.meter.ShardMeters;

/**
 * Group commit: appends admitted writes to the journal and applies them to the engine. Confined to
 * the range's loop.
 *
 * <p>With nothing in flight, the queue is appended at once, so idle latency is one append.
 * Otherwise it waits until it is large enough ({@link PendingQueue}) or the earlier entries are
 * acknowledged, so entries grow with load.
 *
 * <p>Entries are applied in journal order and then acknowledged: reads see only durable writes, and
 * all acknowledged ones. The journal completes appends in order but on several threads, so
 * completions can reach the loop out of order.
 *
 * <p>A failed append leaves everything in flight in doubt. A failure to apply an entry, or to take
 * a snapshot after it, leaves the engine unreliable. Both are terminal.
 */
public final class GroupAppend {

  private static final int MAX_ENTRIES_IN_FLIGHT = 8;

  /** An entry that changes nothing, not even journal time. */
  public static final JournalEntry EMPTY =
      JournalEntry.newBuilder().setBatches(AcceptedBatches.getDefaultInstance()).build();

  /** An appended entry, and the writes to acknowledge once it is applied. */
  private static final class Appended {
    final JournalEntry entry;
    final List<PendingWrite> group;

    /** Null until it is durable. */
    @Nullable Position position;

    Appended(JournalEntry entry, List<PendingWrite> group) {
      this.entry = entry;
      this.group = group;
    }
  }

  private final RangeEngine engine;
  private final RangeJournal journal;
  private final Executor loop;
  private final ShardMeters meters;
  private final ReadLease lease;
  private final BiConsumer<Position, JournalEntry> onApplied;
  private final Consumer<List<PendingWrite>> acknowledge;
  private final Runnable onIdle;
  private final Consumer<Throwable> onLost;

  private final PendingQueue queue;
  private final ArrayDeque<Appended> inFlight = new ArrayDeque<>();
  private boolean failed;
  private PendingOutcomes outcomes = new PendingOutcomes();

  /**
   * Creates an idle pipeline.
   *
   * @param lease renewed by each acknowledged append
   * @param onApplied called after the engine has applied an entry
   * @param acknowledge acknowledges a fully applied group; its batches, if any, are those that the
   *     engine applied last
   * @param onIdle called when nothing is queued or in flight any more
   * @param onLost receives the terminal failure; pending writes remain for {@link #abandon}
   */
  GroupAppend(
      RangeEngine engine,
      RangeJournal journal,
      Executor loop,
      ShardMeters meters,
      ReadLease lease,
      BiConsumer<Position, JournalEntry> onApplied,
      Consumer<List<PendingWrite>> acknowledge,
      Runnable onIdle,
      Consumer<Throwable> onLost) {
    this.engine = engine;
    this.journal = journal;
    this.loop = loop;
    this.meters = meters;
    this.lease = lease;
    this.onApplied = onApplied;
    this.acknowledge = acknowledge;
    this.onIdle = onIdle;
    this.onLost = onLost;
    this.queue = new PendingQueue(journal.maxEntryBytes());
  }

  /** Whether nothing is queued or in flight. */
  boolean isIdle() {
    return queue.isEmpty() && inFlight.isEmpty();
  }

  /** Continues with the outcomes that the replay has found. Call it before the first write. */
  void resume(PendingOutcomes replayed) {
    outcomes = replayed;
  }

  /** Whether the range is lost. */
  boolean isLost() {
    return failed;
  }

  /** Queues a write until {@link #flush}. */
  void add(PendingWrite pending) {
    queue.add(pending);
  }

  /** Appends the queued groups that need not wait for more writes. */
  void flush() {
    while (!queue.isEmpty()
        && !failed
        && (inFlight.isEmpty()
            || (queue.isWorthwhile() && inFlight.size() < MAX_ENTRIES_IN_FLIGHT))) {
      List<PendingWrite> group = queue.nextGroup();
      JournalEntry entry = PendingQueue.entryOf(group);
      if (entry != null) {
        append(new Appended(withOutcomes(withFormat(entry)), group));
      } else if (inFlight.isEmpty()) {
        // Only duplicates of applied batches: nothing to append.
        acknowledge.accept(group);
      } else {
        // Only duplicates of applied or in-flight batches: acknowledge them after those.
        inFlight.getLast().group.addAll(group);
      }
    }
  }

  /** The first entry after every live shard can read a newer format switches the range to it. */
  private JournalEntry withFormat(JournalEntry entry) {
    int allowed = journal.allowedFormat();
    return allowed > Math.max(engine.history().format(), entry.getStorageFormat())
        ? entry.toBuilder().setStorageFormat(allowed).build()
        : entry;
  }

  /** Outcomes that do not fit into a large entry precede it in one of their own. */
  private JournalEntry withOutcomes(JournalEntry entry) {
    JournalEntry whole = entry.toBuilder().setOutcomes(outcomes.take(inFlight.size())).build();
    if (whole.getOutcomes().getSkippedCount() == 0
        || whole.getSerializedSize() <= journal.maxEntryBytes()) {
      return whole;
    }
    append(
        new Appended(
            EMPTY.toBuilder().setOutcomes(whole.getOutcomes()).build(), new ArrayList<>()));
    return withOutcomes(entry);
  }

  private void append(Appended appended) {
    inFlight.add(appended);
    Timer.Sample started = meters.begin();
    Runnable renewLease = lease.beginProof();
    journal
        .append(EntryBytes.of(appended.entry))
        .whenComplete((position, failure) -> {
          if (failure == null) {
            meters.appended(started);
            renewLease.run();
          }
          loop.execute(() -> completed(appended, position, failure));
        });
  }

  private void completed(
      Appended appended, @Nullable Position position, @Nullable Throwable failure) {
    if (failed) {
      return;
    }
    if (failure != null || position == null) {
      lose(
          failure == null
              ? new IllegalStateException("the append returned no position")
              : Errors.unwrap(failure));
      return;
    }
    appended.position = position;
    for (Appended first = inFlight.peek();
        !failed && first != null && first.position != null;
        first = inFlight.peek()) {
      applyFirst(first.position, first.entry);
    }
  }

  private void applyFirst(Position position, JournalEntry entry) {
    try {
      engine.apply(entry);
      outcomes.applied(position, entry, engine);
      onApplied.accept(position, entry);
    } catch (RuntimeException | Error error) {
      // The engine's state is now unknown. The next term rebuilds it from the journal.
      lose(
          new IllegalStateException(
              "entry at " + position + " not applied: " + error.getMessage(), error));
      return;
    }
    acknowledge.accept(inFlight.remove().group);
    flush();
    // Check after the flush, so that queued duplicates do not delay the waiters.
    if (isIdle()) {
      onIdle.run();
    }
  }

  private void lose(Throwable cause) {
    failed = true;
    onLost.accept(cause);
  }

  /**
   * Drops all pending writes after the range is lost.
   *
   * @param appended receives those that may be in the journal
   * @param queued receives those that are not
   */
  void abandon(Consumer<PendingWrite> appended, Consumer<PendingWrite> queued) {
    inFlight.forEach(each -> each.group.forEach(appended));
    inFlight.clear();
    queue.drainTo(queued);
  }
}
