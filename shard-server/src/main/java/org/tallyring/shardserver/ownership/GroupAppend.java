package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.Timer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;

/**
 * The way of what a range has admitted through the journal into the engine. Belongs to the range's
 * loop.
 *
 * <p>With nothing in flight the queue goes out at once, so a lone batch waits for nothing; with
 * entries in flight it waits until it is worthwhile ({@link PendingQueue}) or the earlier entries
 * are acknowledged. Under load entries grow by themselves, at rest latency is one append.
 *
 * <p>Entries are applied in journal order and answered after that: no read shows what is not
 * durable, and an answer is never ahead of a read. The journal completes appends in order, but on
 * several threads, whose news can overtake each other on the way to the loop.
 *
 * <p>After a failed append nothing in flight has a known outcome; after an entry that the engine
 * fails to apply or to take a snapshot after, nothing that the engine holds can be relied on.
 * Either ends this for good.
 */
final class GroupAppend {

  private static final int MAX_ENTRIES_IN_FLIGHT = 8;

  /** An entry that was appended, and what is answered when it is applied. */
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
  private final BiConsumer<Position, JournalEntry> onApplied;
  private final Consumer<List<PendingWrite>> answering;
  private final Runnable onQuiet;
  private final Consumer<Throwable> onLost;

  private final PendingQueue queue;
  private final ArrayDeque<Appended> inFlight = new ArrayDeque<>();
  private boolean over;

  /**
   * Nothing is under way.
   *
   * @param onApplied hears of each entry when the engine has applied it
   * @param answering answers a group, of which everything is applied; its batches, if it has any,
   *     are those that the engine applied last
   * @param onQuiet hears that nothing is under way any more
   * @param onLost hears why this is over; what was under way is still there to {@link #abandon}
   */
  GroupAppend(
      RangeEngine engine,
      RangeJournal journal,
      Executor loop,
      ShardMeters meters,
      BiConsumer<Position, JournalEntry> onApplied,
      Consumer<List<PendingWrite>> answering,
      Runnable onQuiet,
      Consumer<Throwable> onLost) {
    this.engine = engine;
    this.journal = journal;
    this.loop = loop;
    this.meters = meters;
    this.onApplied = onApplied;
    this.answering = answering;
    this.onQuiet = onQuiet;
    this.onLost = onLost;
    this.queue = new PendingQueue(journal.maxEntryBytes());
  }

  /** Whether nothing is queued or in flight. */
  boolean isQuiet() {
    return queue.isEmpty() && inFlight.isEmpty();
  }

  /** Whether the range is lost. */
  boolean isOver() {
    return over;
  }

  /** Queues something; {@link #flush} sends it. */
  void add(PendingWrite pending) {
    queue.add(pending);
  }

  /** Appends what need not wait for more. */
  void flush() {
    while (!queue.isEmpty()
        && !over
        && (inFlight.isEmpty()
            || (queue.isWorthwhile() && inFlight.size() < MAX_ENTRIES_IN_FLIGHT))) {
      List<PendingWrite> group = queue.nextGroup();
      JournalEntry entry = PendingQueue.entryOf(group);
      if (entry != null) {
        append(new Appended(withFormat(entry), group));
      } else if (inFlight.isEmpty()) {
        // Only repeats whose originals are applied already: nothing to append.
        answering.accept(group);
      } else {
        // Only repeats whose originals are in flight at the latest: answered after those.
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

  private void append(Appended appended) {
    inFlight.add(appended);
    Timer.Sample begun = meters.begin();
    journal
        .append(EntryBytes.of(appended.entry))
        .whenComplete(
            (position, failure) -> {
              if (failure == null) {
                meters.appended(begun);
              }
              loop.execute(() -> completed(appended, position, failure));
            });
  }

  private void completed(
      Appended appended, @Nullable Position position, @Nullable Throwable failure) {
    if (over) {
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
        !over && first != null && first.position != null;
        first = inFlight.peek()) {
      applyFirst(first.position, first.entry);
    }
  }

  private void applyFirst(Position position, JournalEntry entry) {
    try {
      engine.apply(entry);
      onApplied.accept(position, entry);
    } catch (RuntimeException | Error defect) {
      // What the engine holds now nobody knows; the next tenure begins with the journal.
      lose(
          new IllegalStateException(
              "entry at " + position + " not applied: " + defect.getMessage(), defect));
      return;
    }
    answering.accept(inFlight.remove().group);
    flush();
    // Only after the flush: repeats that were left in the queue are no reason to wait any longer.
    if (isQuiet()) {
      onQuiet.run();
    }
  }

  private void lose(Throwable cause) {
    over = true;
    onLost.accept(cause);
  }

  /**
   * Lets go of everything that was under way when the range was lost.
   *
   * @param appended takes what may be in the journal
   * @param queued takes what is not
   */
  void abandon(Consumer<PendingWrite> appended, Consumer<PendingWrite> queued) {
    inFlight.forEach(each -> each.group.forEach(appended));
    inFlight.clear();
    queue.drainTo(queued);
  }
}
