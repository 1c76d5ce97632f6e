package org.tallyring.shardserver.clock;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Elects the wall clock to follow: the median of this machine's and those of some peers. Each clock
 * is given as its offset from this machine's monotonic clock, in milliseconds. Not thread-safe.
 */
final class ClockVotes {

  /** A peer that has been silent for this long may have corrected its clock. */
  private static final long MAX_AGE_MILLIS = 5_000;

  private record Vote(long offset, long atMillis) {}

  private final Map<String, Vote> votes = new HashMap<>();
  private Set<String> peers = Set.of();

  void setPeers(Set<String> ids) {
    peers = Set.copyOf(ids);
    votes.keySet().retainAll(ids);
  }

  void add(String peer, long offset, long monotonicMillis) {
    if (peers.contains(peer)) {
      votes.put(peer, new Vote(offset, monotonicMillis));
    }
  }

  /**
   * Returns the elected offset.
   *
   * @param current the vote of a silent peer, so that an isolated shard follows no step
   * @param plausible decides between the two middle clocks of an even number
   */
  long median(long own, long current, long plausible, long monotonicMillis) {
    LongStream others =
        peers.stream()
            .map(votes::get)
            .mapToLong(vote ->
                vote == null || monotonicMillis - vote.atMillis > MAX_AGE_MILLIS
                    ? current
                    : vote.offset);
    long[] all = LongStream.concat(LongStream.of(own), others).sorted().toArray();
    long low = all[(all.length - 1) / 2];
    long high = all[all.length / 2];
    return plausible - low <= high - plausible ? low : high;
  }
}
