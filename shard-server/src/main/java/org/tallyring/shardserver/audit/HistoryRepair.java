package org.tallyring.shardserver.audit;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.ownership.ShardRanges;

/**
 * Finds the damaged history of the ranges assigned to this shard, and discards it. Methods block,
 * and are thread-safe.
 *
 * <p>A replay can need a damaged file too, and then the range cannot open. Its newest snapshot is
 * inspected instead, and a discard is applied before the replay as well as journaled after it.
 */
final class HistoryRepair {

  /** A part of a history file that the bookies cannot return. */
  record Damage(StoredPart part, String problem) {}

  private static final int PARTS_PER_ENTRY = 2_000;
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final RangeJournals journals;
  private final ShardRanges ranges;

  HistoryRepair(RangeJournals journals, ShardRanges ranges) {
    this.journals = journals;
    this.ranges = ranges;
  }

  /** The contents of a range's history files, by file. */
  SortedMap<Long, List<StoredPart>> files(int rangeId) {
    List<StoredPart> parts =
        ranges
            .find(rangeId)
            .map(range -> await(range.read(engine -> engine.history().storedParts())))
            .map(Supplier::get)
            .orElseGet(() -> partsOfSnapshot(rangeId));
    return parts.stream()
        .collect(Collectors.groupingBy(StoredPart::file, TreeMap::new, Collectors.toList()));
  }

  private List<StoredPart> partsOfSnapshot(int rangeId) {
    try (StoredJournal stored = journals.stored(rangeId).join()) {
      return stored.snapshots().isEmpty()
          ? List.of()
          : RangeEngine.restore(
                  rangeId, stored.snapshot(stored.snapshots().get(0)).join(), journals.history())
              .history()
              .storedParts()
              .get();
    }
  }

  /** Reads one file of a range from the bookies, and returns the parts that failed. */
  List<Damage> check(int rangeId, long file) {
    String problem = problemOf(() -> journals.history().check(file));
    if (problem == null) {
      return List.of();
    }
    List<Damage> damage = new ArrayList<>();
    // Listed again, because compaction may have replaced the file and deleted it.
    for (StoredPart part : files(rangeId).getOrDefault(file, List.of())) {
      String ofPart =
          part.length() == 0
              ? problem
              : problemOf(() -> journals.history().check(file, part.offset(), part.length()));
      if (ofPart != null) {
        damage.add(new Damage(part, ofPart));
      }
    }
    return List.copyOf(damage);
  }

  private static @Nullable String problemOf(Runnable read) {
    try {
      read.run();
      return null;
    } catch (HistoryException e) {
      return Throwables.getRootCause(e).toString();
    }
  }

  /**
   * Journals the loss of some parts, waiting for the range to open if necessary.
   *
   * @param beforeRetry throws to stop waiting
   */
  void discard(int rangeId, List<StoredPart> parts, Runnable beforeRetry) {
    List<JournalEntry> entries =
        Lists.partition(
                parts.stream().sorted(Comparator.comparing(StoredPart::kind)).toList(),
                PARTS_PER_ENTRY)
            .stream()
            .map(some ->
                JournalEntry.newBuilder()
                    .setHistoryDiscarded(HistoryDiscards.entryFor(some))
                    .build())
            .toList();
    ranges.pendingDiscards().put(rangeId, entries);
    try {
      for (JournalEntry entry : entries) {
        while (ranges
            .find(rangeId)
            .map(range -> Blocking.toCompletion(() -> await(range.append(entry, engine -> true))))
            .isEmpty()) {
          beforeRetry.run();
          Blocking.sleep(RETRY_DELAY);
        }
      }
    } finally {
      ranges.pendingDiscards().remove(rangeId, entries);
    }
  }
}
