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
 * result for admission and apply. The result only saves reads: without it, apply reaches the same
 * verdicts. Used by one thread at a time.
 */
public final class EventIdLookup {

  private record Probe(EventId id, int slot) {}

  /** The search for an id in a run that may have it. */
  private final class Search {
    private final EventIdRun run;
    private final Probe probe;
    private final long hash;
    private @Nullable KnownId known;

    Search(EventIdRun run, Probe probe, long hash) {
      this.run = run;
      this.probe = probe;
      this.hash = hash;
    }

    void find() {
      known = run.find(hash, probe.id, probe.slot);
    }

    void report() {
      if (known != null) {
        found.put(probe, known);
      }
    }
  }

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
    runAll(List.of(this));
  }

  /** Runs several lookups of one range. The reads of all of them are concurrent. */
  public static void runAll(List<EventIdLookup> lookups) {
    List<Search> searches = new ArrayList<>();
    lookups.forEach(lookup -> lookup.probe(searches));
    List<Search> reads = new ArrayList<>();
    for (Search search : searches) {
      if (search.run instanceof StoredRun) {
        reads.add(search);
      } else {
        search.find();
      }
    }
    if (!reads.isEmpty()) {
      ((StoredRun) reads.get(0).run).files().readEach(reads, Search::find);
    }
    searches.forEach(Search::report);
  }

  /** Loads the runs' filters, which the lookup otherwise does when it runs. Blocks. */
  public void loadFilters() {
    RunIndex.load(StoredRun.indexesOf(runs));
  }

  private void probe(List<Search> searches) {
    loadFilters();
    long[] hashes = new long[probes.size()];
    Arrays.setAll(hashes, i -> EventIdSegment.hash(probes.get(i).id, probes.get(i).slot));
    boolean[] candidates = new boolean[hashes.length];
    // Oldest first, so that the newest entry of an id wins.
    for (EventIdRun run : runs) {
      if (run instanceof StoredRun stored) {
        stored.index.probe(hashes, hashes.length, candidates);
      } else {
        Arrays.fill(candidates, true);
      }
      for (int i = 0; i < hashes.length; i++) {
        if (candidates[i]) {
          searches.add(new Search(run, probes.get(i), hashes[i]));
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
