package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.shardserver.journal.Position;

/**
 * The end of a range's journal that its last segment lacks, because the owner had not brought it
 * there yet. Pure.
 */
final class SharedTail {

  /** How much becomes one entry of the next segment. */
  private static final int JOINED_BYTES = 64 << 10;

  private SharedTail() {}

  /**
   * Picks what is in no segment.
   *
   * @param shared the range's entries in the shared ledger, in order
   * @param lastEntries the index of the last entry of each segment, by its number
   * @return their contents in order, in groups that can be written as one entry each
   * @throws IllegalStateException if an entry is missing in between, or follows in a segment on one
   *     that is not there
   */
  static List<List<byte[]>> missing(List<SharedEntry> shared, Map<Long, Long> lastEntries) {
    List<List<byte[]>> groups = new ArrayList<>();
    int bytes = JOINED_BYTES;
    Position before = null;
    for (SharedEntry entry : shared) {
      Long last = lastEntries.get(entry.getSegment());
      if (last == null || entry.getEntry() <= last) {
        continue;
      }
      Position place = new Position(entry.getSegment(), entry.getEntry(), entry.getPart());
      if (before == null) {
        before = Position.afterEntry(entry.getSegment(), last);
        requireNothingAfter(entry.getSegment(), lastEntries);
      }
      requireNext(before, place);
      before = place;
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

  /** A segment gets its first entry when the one before it has everything. */
  private static void requireNothingAfter(long segment, Map<Long, Long> lastEntries) {
    Long next = lastEntries.get(segment + 1);
    if (next != null && next > 0) {
      throw new IllegalStateException(
          "segment %d has entries, but segment %d is incomplete".formatted(segment + 1, segment));
    }
  }

  private static void requireNext(Position before, Position place) {
    boolean follows =
        place.part() == 0
            ? place.entry() == before.entry() + 1
            : place.entry() == before.entry() && place.part() == before.part() + 1;
    if (!follows || place.segment() != before.segment()) {
      throw new IllegalStateException(
          "the shared ledger has %s after %s (expected: the next position)"
              .formatted(place, before));
    }
  }
}
