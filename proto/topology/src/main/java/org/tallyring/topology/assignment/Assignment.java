package org.tallyring.topology.assignment;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.range.RangeTable;

/**
 * The intended owner of each range; a range may have none. Immutable.
 *
 * <p>This is the desired state. A range's own record holds its actual owner and epoch, and the two
 * differ while the range moves.
 */
public final class Assignment {

  private static final String NONE = "";

  private final List<String> owners;

  private Assignment(List<String> owners) {
    this.owners = List.copyOf(owners);
    // Checks the number of ranges.
    new RangeTable(owners.size());
  }

  /**
   * Creates an assignment from its stored form.
   *
   * @param owners element {@code i} is the shard of range {@code i}; an empty string for none
   * @throws IllegalArgumentException if the number of ranges is invalid
   */
  public static Assignment of(List<String> owners) {
    return new Assignment(owners);
  }

  /** Returns the assignment of a new cluster, in which no range has an owner. */
  public static Assignment empty(int rangeCount) {
    return new Assignment(Collections.nCopies(rangeCount, NONE));
  }

  /** Returns the number of ranges, including those without an owner. */
  public int rangeCount() {
    return owners.size();
  }

  /**
   * Returns the shard that should own a range; null for none.
   *
   * @throws IndexOutOfBoundsException if there is no such range
   */
  public @Nullable String ownerOf(int range) {
    String owner = owners.get(range);
    return owner.isEmpty() ? null : owner;
  }

  /** Returns the ranges of a shard in ascending order; empty if it owns none. */
  public List<Integer> rangesOf(String shard) {
    return shard.isEmpty()
        ? List.of()
        : IntStream.range(0, owners.size())
            .filter(range -> owners.get(range).equals(shard))
            .boxed()
            .toList();
  }

  /** Returns the number of ranges by shard, omitting shards that own none. */
  public Map<String, Integer> load() {
    SortedMap<String, Integer> load = new TreeMap<>();
    for (String owner : owners) {
      if (!owner.isEmpty()) {
        load.merge(owner, 1, Integer::sum);
      }
    }
    return Collections.unmodifiableSortedMap(load);
  }

  /** Returns the stored form, as {@link #of} accepts it. */
  public List<String> toList() {
    return owners;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Assignment that && owners.equals(that.owners);
  }

  @Override
  public int hashCode() {
    return owners.hashCode();
  }

  @Override
  public String toString() {
    return "Assignment" + owners;
  }
}
