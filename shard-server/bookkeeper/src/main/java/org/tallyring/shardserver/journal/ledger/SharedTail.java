package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.record.JournalLayout;

/** Finds the entries that reached a shared ledger but not the range's own segment. Stateless. */
final class SharedTail {

  /** The target size of a joined entry in the next segment. */
  private static final int JOINED_BYTES = 64 << 10;

  private SharedTail() {}

  /**
   * Selects the entries that no segment contains.
   *
   * @param shared the range's entries in the shared ledger, in order
   * @param lastEntries the index of each segment's last entry, by segment number
   * @return their contents in order, grouped into one list per joined entry
   * @throws IllegalStateException if there is a gap, or a segment has entries although the previous
   *     one is incomplete
   */
  static List<List<byte[]>> missing(List<SharedEntry> shared, Map<Long, Long> lastEntries) {
    List<List<byte[]>> groups = new ArrayList<>();
    int bytes = JOINED_BYTES;
    Position previous = null;
    for (SharedEntry entry : shared) {
      Long last = lastEntries.get(entry.getSegment());
      if (last == null || entry.getEntry() <= last) {
        continue;
      }
      Position position = new Position(entry.getSegment(), entry.getEntry(), entry.getPart());
      if (previous == null) {
        previous = Position.afterEntry(entry.getSegment(), last);
        requireNothingAfter(entry.getSegment(), lastEntries);
      }
      requireNext(previous, position);
      previous = position;
      byte[] content = entry.getContent().toByteArray();
      bytes += content.length;
      if (bytes > JOINED_BYTES) {
        groups.add(new ArrayList<>());
        bytes = content.length;
      }
      groups.get(groups.size() - 1).add(content);
    }
    return groups;
  }

  /**
   * Drops the entries of a truncated segment unless they continue it. Otherwise they would follow a
   * gap, or be applied again after a snapshot or a later segment that includes them.
   */
  static List<SharedEntry> withoutDiscarded(
      List<SharedEntry> shared, JournalRecovery.Recovered recovered) {
    Set<Long> discarded = new HashSet<>(recovered.truncated());
    Position restored = recovered.snapshot().map(JournalLayout::position).orElse(Position.START);
    Map<Long, Long> lastEntries = recovered.lastEntries();
    for (SharedEntry entry : shared) {
      long segment = entry.getSegment();
      if (discarded.contains(segment)
          && entry.getEntry() == lastEntries.getOrDefault(segment, -1L) + 1
          && entry.getPart() == 0
          && lastEntries.getOrDefault(segment + 1, 0L) <= 0
          && new Position(segment, entry.getEntry(), 0).compareTo(restored) > 0) {
        discarded.remove(segment);
      }
    }
    return shared.stream().filter(entry -> !discarded.contains(entry.getSegment())).toList();
  }

  /** A segment receives entries only after the previous one is complete. */
  private static void requireNothingAfter(long segment, Map<Long, Long> lastEntries) {
    Long next = lastEntries.get(segment + 1);
    if (next != null && next > 0) {
      throw new IllegalStateException(
          "segment %d has entries, but segment %d is incomplete".formatted(segment + 1, segment));
    }
  }

  private static void requireNext(Position previous, Position position) {
    boolean follows =
        position.part() == 0
            ? position.entry() == previous.entry() + 1
            : position.entry() == previous.entry() && position.part() == previous.part() + 1;
    if (!follows || position.segment() != previous.segment()) {
      throw new IllegalStateException(
          "the shared ledger has %s after %s (expected: the next position)"
              .formatted(position, previous));
    }
  }
}
