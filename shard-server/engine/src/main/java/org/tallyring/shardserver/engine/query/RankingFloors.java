package org.tallyring.shardserver.engine.query;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;

/**
 * Per-window counts below which a reader of rankings needs no keys. Immutable.
 *
 * <p>An aggregator estimates the cluster's K-th highest count from its previous merge, so a range
 * that holds only a few of the top keys need not send K of its own.
 *
 * @param byWindow the lowest count that is needed, by window; positive
 * @param selected the only rankings of which any key is needed; null for all
 */
public record RankingFloors(Map<WindowKey, Long> byWindow, @Nullable Set<RankingKey> selected) {

  /** No floor: every key is needed. */
  public static final long NONE = RankingHeap.NO_FLOOR;

  /** Every key of every window is needed. */
  public static final RankingFloors NO_FLOORS = new RankingFloors(Map.of());

  public RankingFloors {
    byWindow = Map.copyOf(byWindow);
    selected = selected == null ? null : Set.copyOf(selected);
  }

  public RankingFloors(Map<WindowKey, Long> byWindow) {
    this(byWindow, null);
  }

  long of(WindowKey window) {
    return byWindow.getOrDefault(window, NONE);
  }

  /** Whether rankings truncated at {@code other} contain every key that these floors need. */
  public boolean isServedBy(RankingFloors other) {
    return Objects.equals(selected, other.selected)
        && other.byWindow.entrySet().stream()
            .allMatch(entry -> entry.getValue() <= of(entry.getKey()));
  }
}
