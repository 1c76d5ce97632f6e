package org.tallyring.aggregator.collect;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.merge.MergedTopK;
import org.tallyring.aggregator.merge.RangeMerge;
import org.tallyring.proto.internal.v1.RankingFloor;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;

/*
 * Merging. A window is merged again only if one of its parts is a different object than at the last
 * merge. Between collections, readers share the cached merge until its oldest part expires. When a
 * response arrives, recently queried windows are merged on the thread that delivers it, so that
 * only a concurrent reader waits for a merge.
 *
 * Floors. The K-th highest count of the last merge is the floor of the next collection. Counts
 * rise, so the next top K reach it, and each of 64 ranges sends about 20 keys per window instead of
 * 1,000.
 *
 * If a shard dies or corrections lower counts, fewer than K keys may reach the floor. The merge
 * then reports that it does not hold K keys, and each following collection halves the floor until
 * it does or no floor is left. Shards can serve half the floor from their tracked leaders, without
 * a full scan, and it returns many more keys than a few ranges held. Dropping the floor at once
 * would make every shard rank and send 1,000 keys per window and range, which would delay a
 * failover.
 */

/** The merged rankings of the open windows. Thread-safe. */
public final class OpenRankings {

  /** The number of keys held per window. */
  static final int K = Limits.RANKED_KEYS;

  /** A merge with its inputs. */
  private static final class Merged {

    final OpenWindow window;
    final Open open;

    /** The round in which the window was last queried. */
    volatile long lastReadRound;

    Merged(OpenWindow window, MergedTopK topK, long lastReadRound) {
      this.window = window;
      this.open = new Open(topK, window.coverage(), window.metricsRevision());
      this.lastReadRound = lastReadRound;
    }
  }

  private static final long NEVER = -2;

  /** A window that is not queried is merged once in this many rounds, to update its floor. */
  static final int FLOOR_REFRESH_ROUNDS = 8;

  private final CollectedRankings collected;
  private final Map<WindowKey, Merged> merged = new ConcurrentHashMap<>();

  /** Incremented for each collection round. */
  private final AtomicLong round = new AtomicLong();

  public OpenRankings(CollectedRankings collected) {
    this.collected = collected;
  }

  /**
   * The merged top keys of a window.
   *
   * @param coverage the ranges that contributed
   * @param metricsRevision that of the definitions with which it may be served; negative unless all
   *     ranges publish this ranking, and for the same one
   */
  public record Open(MergedTopK topK, Coverage coverage, long metricsRevision) {}

  /** Returns the merged ranking of a window that was open when the ranges published it. */
  public Open read(WindowKey window) {
    return queried(window).open;
  }

  /**
   * Counts as another read, and returns the time until a part of an earlier one expires. It is
   * negative if the window has changed since.
   */
  @SuppressWarnings("ReferenceEquality") // Each collection creates a new object.
  public long remainingNanos(WindowKey window, Open earlier) {
    Merged current = queried(window);
    return current.open == earlier ? collected.remainingNanos(current.window) : -1;
  }

  private Merged queried(WindowKey window) {
    collected.demand().recordQuery(RankingKey.of(window));
    Merged current = current(window);
    long now = round.get();
    if (current.lastReadRound != now) {
      current.lastReadRound = now;
    }
    return current;
  }

  /**
   * Merges the windows that were queried in this round or the previous one. Call it after the
   * collected rankings have changed.
   */
  void refresh() {
    long now = round.get();
    merged.forEach((window, cached) -> {
      if (now - cached.lastReadRound <= 1) {
        current(window);
      }
    });
  }

  /** Whether a query would find an up-to-date merge. */
  boolean isCurrent(WindowKey window) {
    @Nullable Merged cached = merged.get(window);
    return cached != null && isCurrent(cached);
  }

  private boolean isCurrent(Merged cached) {
    return collected.isCurrent(cached.window);
  }

  private Merged current(WindowKey window) {
    @Nullable Merged cached = merged.get(window);
    if (cached != null && isCurrent(cached)) {
      return cached;
    }
    OpenWindow held = collected.read(window);
    Merged newer =
        new Merged(
            held,
            cached != null && held.hasSameParts(cached.window.parts())
                ? cached.open.topK()
                : RangeMerge.merge(held.parts(), K),
            cached == null ? NEVER : cached.lastReadRound);
    // Queries can name windows without counts, which are not worth caching.
    if (newer.open.topK().ranking().size() > 0) {
      merged.put(window, newer);
    } else {
      merged.remove(window);
    }
    return newer;
  }

  /** Starts a round and returns its floors. Evicts the windows that are no longer published. */
  List<RankingFloor> floors() {
    long now = round.incrementAndGet();
    Set<WindowKey> windows = collected.windows();
    merged.keySet().retainAll(windows);
    List<RankingFloor> floors = new ArrayList<>();
    for (WindowKey window : windows) {
      long floor = nextFloor(forFloor(window, now));
      if (floor > 0) {
        floors.add(
            RankingFloor.newBuilder()
                .setNamespaceUid(window.namespaceUid())
                .setMetric(window.metric())
                .setWindow(Windows.window(window.level()))
                .setStartMillis(window.startMillis())
                .setCount(floor)
                .build());
      }
    }
    return floors;
  }

  /**
   * Usually reuses an earlier merge: a stale floor costs a few extra keys, far less than merging.
   * Without queries, the rounds are too far apart for that.
   */
  private MergedTopK forFloor(WindowKey window, long now) {
    @Nullable Merged cached = merged.get(window);
    if (cached != null
        && cached.open.topK().ranking().size() == K
        && now % FLOOR_REFRESH_ROUNDS != 0
        && !collected.demand().isAbsent()) {
      return cached.open.topK();
    }
    return current(window).open.topK();
  }

  /** Returns the count below which the next collection may omit keys, or 0 for no floor. */
  private static long nextFloor(MergedTopK topK) {
    if (topK.ranking().size() == K) {
      return topK.ranking().count(K - 1);
    }
    // The merge retains the old floor until the responses arrive, so it is not halved twice.
    return topK.floor() > 1 ? topK.floor() - topK.floor() / 2 : 0;
  }
}
