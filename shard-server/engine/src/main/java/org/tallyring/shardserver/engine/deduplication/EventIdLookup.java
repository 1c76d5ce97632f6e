package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the event ids of one batch in the runs that exist when the batch arrives.
 *
 * <p>The writer adds the ids, another thread calls {@link #run}, and the writer then uses the
 * result for admission and apply. The result only saves reads: without it, as in a replay, apply
 * reaches the same verdicts. Used by one thread at a time.
 */
public final class EventIdLookup {

  private record Probe(EventId id, int slot) {}

  private final EventIds owner;
  private final List<EventIdRun> runs;
  private final long generation;
  private final List<Probe> probes = new ArrayList<>();
  private final Map<Probe, KnownId> found = new HashMap<>();

  EventIdLookup(EventIds owner, List<EventIdRun> runs, long generation) {
    this.owner = owner;
    this.runs = runs;
    this.generation = generation;
  }

  /**
   * Adds the id of a row.
   *
   * @param slot the slot of its key, negative if it has none
   */
  public void add(EventId id, int slot, byte[] bytes, int keyStart, int keyLength) {
    if (slot >= 0) {
      probes.add(new Probe(id, slot));
    }
    if (owner.hasKeyless()) {
      probes.add(new Probe(EventIds.keyless(id, bytes, keyStart, keyLength), EventIds.KEYLESS));
    }
  }

  /**
   * Reads the runs. Blocks.
   *
   * @throws org.tallyring.shardserver.history.HistoryException if a file cannot be read
   */
  public void run() {
    long[] hashes = new long[probes.size()];
    Arrays.setAll(hashes, i -> EventIdSegment.hash(probes.get(i).id, probes.get(i).slot));
    boolean[] candidates = new boolean[hashes.length];
    // Oldest first, so that the newest entry of an id wins.
    for (EventIdRun run : runs) {
      if (run instanceof StoredRun stored) {
        stored.probe(hashes, hashes.length, candidates);
      } else {
        Arrays.fill(candidates, true);
      }
      for (int i = 0; i < hashes.length; i++) {
        if (candidates[i]) {
          Probe probe = probes.get(i);
          KnownId known = run.find(hashes[i], probe.id, probe.slot);
          if (known != null) {
            found.put(probe, known);
          }
        }
      }
    }
    probes.clear();
  }

  /** Whether this lookup has searched the given run of {@code ids}. */
  boolean covers(EventIds ids, EventIdRun run) {
    return ids == owner && run.generation() <= generation;
  }

  @Nullable KnownId result(EventId id, int slot) {
    return found.isEmpty() ? null : found.get(new Probe(id, slot));
  }
}
