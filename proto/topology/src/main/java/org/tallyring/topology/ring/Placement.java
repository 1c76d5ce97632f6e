package org.tallyring.topology.ring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.assignment.PlannedShard;

/**
 * Places ranges on shards: the ring gives the order of preference, and quotas limit each shard.
 *
 * <p>Builds one assignment in three steps: {@link #keep} for every range whose owner may stay,
 * {@link #place} for every other range, then {@link #even}. Deterministic. Not thread-safe.
 */
public final class Placement {

  private static final int NONE = -1;

  private final HashRing ring;
  private final RangeShares[] quotas;
  private final int[] ownerOf;
  private final int[] load;
  private final Map<Integer, long[]> distancesTo;

  /**
   * Creates an empty placement.
   *
   * @param shards the shards that may own ranges; at least one
   * @throws IllegalArgumentException if there is no shard, or two have the same id
   */
  public Placement(Collection<PlannedShard> shards, int rangeCount) {
    if (shards.isEmpty()) {
      throw new IllegalArgumentException("shards: none (expected: at least one)");
    }
    ring = new HashRing(shards);
    distancesTo = new HashMap<>();
    long totalWeight = shards.stream().mapToLong(PlannedShard::weight).sum();
    quotas =
        shards.stream()
            .sorted(Comparator.comparing(PlannedShard::id))
            .map(shard -> new RangeShares(rangeCount, shard.weight(), totalWeight))
            .toArray(RangeShares[]::new);
    ownerOf = new int[rangeCount];
    Arrays.fill(ownerOf, NONE);
    load = new int[quotas.length];
  }

  private Placement(Placement original, RangeShares[] quotas) {
    this.quotas = quotas;
    ring = original.ring;
    distancesTo = original.distancesTo;
    ownerOf = original.ownerOf.clone();
    load = original.load.clone();
  }

  /**
   * Returns a copy in which some shards have no ranges and no share. It places ranges like a new
   * placement of the other shards, but does not build the ring again.
   *
   * @param excluded not all shards
   */
  public Placement without(Set<String> excluded) {
    long[] weights = new long[quotas.length];
    Arrays.setAll(
        weights, shard -> excluded.contains(ring.shards().get(shard)) ? 0 : quotas[shard].weight());
    long totalWeight = Arrays.stream(weights).sum();
    Placement copy =
        new Placement(
            this,
            Arrays.stream(weights)
                .mapToObj(weight -> new RangeShares(ownerOf.length, weight, totalWeight))
                .toArray(RangeShares[]::new));
    for (int range = 0; range < ownerOf.length; range++) {
      if (ownerOf[range] != NONE && weights[ownerOf[range]] == 0) {
        copy.load[ownerOf[range]] = 0;
        copy.ownerOf[range] = NONE;
      }
    }
    return copy;
  }

  /** Returns the ranges of a shard, or the unowned ones for an empty id, in ascending order. */
  public List<Integer> rangesOf(String shard) {
    int index = shard.isEmpty() ? NONE : ring.shards().indexOf(shard);
    List<Integer> ranges = new ArrayList<>();
    for (int range = 0; range < ownerOf.length; range++) {
      if (ownerOf[range] == index) {
        ranges.add(range);
      }
    }
    return ranges;
  }

  /**
   * Leaves a range with its current owner.
   *
   * @return false if that shard is not part of this placement
   */
  public boolean keep(int range, String shard) {
    int index = Collections.binarySearch(ring.shards(), shard);
    if (index < 0) {
      return false;
    }
    assign(range, index);
    return true;
  }

  /**
   * Assigns an unowned range to the first shard on the ring, from the range's position, that is
   * below its rounded-down share. Once no shard is, the rounded-up share applies.
   */
  public void place(int range) {
    boolean anyBelowFloor = anyShard(shard -> load[shard] < quotas[shard].least());
    int shard =
        ring.firstFrom(
            HashRing.positionOf(range),
            candidate ->
                load[candidate]
                    < (anyBelowFloor ? quotas[candidate].least() : quotas[candidate].most()));
    // A shard has room: fewer than all ranges are placed, and the rounded-up shares cover all.
    assign(range, shard);
  }

  /**
   * Moves ranges one at a time until no shard is below its rounded-down share or above its bound.
   * The recipient is the shard furthest below its share. The donor is the shard furthest above its
   * share, chosen among those above their bound if there are any.
   *
   * <p>Every range must have an owner, so that the excesses over the shares sum to 0. The loop
   * therefore always finds a donor above its share and a recipient below its own. The donor keeps
   * at least its rounded-down share, and the recipient gets at most its rounded-up share. The loop
   * terminates because each move lowers the total deviation.
   */
  public void even() {
    while (true) {
      int recipient = emptiest();
      boolean overloaded = anyShard(shard -> load[shard] > quotas[shard].bound());
      if (!overloaded && load[recipient] >= quotas[recipient].least()) {
        return;
      }
      int range = nearestDonatedRange(recipient, overloaded);
      load[ownerOf[range]]--;
      assign(range, recipient);
    }
  }

  /** Returns the resulting assignment. */
  public Assignment toAssignment() {
    List<String> ids = ring.shards();
    return Assignment.of(
        Arrays.stream(ownerOf).mapToObj(shard -> shard == NONE ? "" : ids.get(shard)).toList());
  }

  /** The shard furthest below its share; if any is below its rounded-down share, this one is. */
  private int emptiest() {
    int emptiest = 0;
    for (int shard = 1; shard < load.length; shard++) {
      if (excess(shard) < excess(emptiest)) {
        emptiest = shard;
      }
    }
    return emptiest;
  }

  /**
   * Chooses the range to move: among the ranges of the shards with the highest excess, the one
   * closest before a point of the recipient, which the ring would have given it first.
   */
  private int nearestDonatedRange(int recipient, boolean onlyFromOverloaded) {
    long highest = Long.MIN_VALUE;
    for (int shard = 0; shard < load.length; shard++) {
      if (!onlyFromOverloaded || load[shard] > quotas[shard].bound()) {
        highest = Math.max(highest, excess(shard));
      }
    }
    long[] distance = distancesTo.computeIfAbsent(recipient, this::distancesTo);
    int nearest = NONE;
    for (int range = 0; range < ownerOf.length; range++) {
      int owner = ownerOf[range];
      boolean isDonor =
          excess(owner) == highest && (!onlyFromOverloaded || load[owner] > quotas[owner].bound());
      if (isDonor
          && (nearest == NONE || Long.compareUnsigned(distance[range], distance[nearest]) < 0)) {
        nearest = range;
      }
    }
    return nearest;
  }

  private long[] distancesTo(int shard) {
    return IntStream.range(0, ownerOf.length)
        .mapToLong(range -> ring.distance(HashRing.positionOf(range), shard))
        .toArray();
  }

  private long excess(int shard) {
    return quotas[shard].excess(load[shard]);
  }

  private boolean anyShard(IntPredicate test) {
    return IntStream.range(0, load.length).anyMatch(test);
  }

  private void assign(int range, int shard) {
    ownerOf[range] = shard;
    load[shard]++;
  }
}
