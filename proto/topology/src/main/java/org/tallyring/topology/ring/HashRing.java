package org.tallyring.topology.ring;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;
import org.tallyring.topology.assignment.PlannedShard;

/**
 * A consistent hash ring: each shard has many points on a circle of 64-bit numbers, and a range
 * belongs to the first shard at or after its own position.
 *
 * <p>This is not the ring of key hashes. That ring maps keys to ranges; this one maps ranges to
 * shards.
 *
 * <p>Immutable, and independent of the order in which the shards are given.
 */
public final class HashRing {

  /*
   * Each shard has weight x 128 points, its virtual nodes. With v points, a shard's part of the
   * circle deviates from its share by about 1/sqrt(v), which is 9% here (for the scheme, see D.
   * Karger et al., "Consistent Hashing and Random Trees", STOC 1997). More points would gain
   * little, since Placement evens out the rest with quotas; far fewer would give a leaving shard's
   * ranges to the same few neighbours.
   *
   * A shard's points depend only on its id and weight. So when a shard joins or leaves, all other
   * points keep their order, and a range either keeps its shard or moves to or from that one shard.
   * Everything else relies on this.
   *
   * Positions are compared as signed numbers. The origin of a circle is arbitrary, and the distance
   * from a to b is b - a modulo 2^64 either way.
   */
  private static final int POINTS_PER_WEIGHT = 128;

  /** Not a valid shard name, so ranges and shards never hash the same input. */
  private static final String RANGE = "range/";

  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private final List<String> shards;
  private final long[] positions;
  private final int[] shardAt;

  /** The points of each shard, ascending, for binary search. */
  private final long[][] positionsOf;

  /**
   * Creates a ring.
   *
   * @throws IllegalArgumentException if two shards have the same id
   */
  public HashRing(Collection<PlannedShard> members) {
    List<PlannedShard> sorted =
        members.stream().sorted(Comparator.comparing(PlannedShard::id)).toList();
    shards = sorted.stream().map(PlannedShard::id).toList();
    List<Point> points = new ArrayList<>();
    for (int shard = 0; shard < sorted.size(); shard++) {
      String id = shards.get(shard);
      if (shard > 0 && id.equals(shards.get(shard - 1))) {
        throw new IllegalArgumentException("shard: " + id + " twice (expected: distinct ids)");
      }
      for (int i = 0; i < sorted.get(shard).weight() * POINTS_PER_WEIGHT; i++) {
        points.add(new Point(position(id, i), shard));
      }
    }
    points.sort(Comparator.comparingLong(Point::position).thenComparingInt(Point::shard));
    positions = points.stream().mapToLong(Point::position).toArray();
    shardAt = points.stream().mapToInt(Point::shard).toArray();
    positionsOf = new long[shards.size()][];
    for (int shard = 0; shard < positionsOf.length; shard++) {
      positionsOf[shard] = new long[sorted.get(shard).weight() * POINTS_PER_WEIGHT];
    }
    int[] filled = new int[positionsOf.length];
    for (Point point : points) {
      positionsOf[point.shard()][filled[point.shard()]++] = point.position();
    }
  }

  /** Returns a range's position on the circle. */
  public static long positionOf(int rangeId) {
    return position(RANGE, rangeId);
  }

  /** Returns the shard ids in ascending order. The other methods use indexes into this list. */
  public List<String> shards() {
    return shards;
  }

  /**
   * Returns the first eligible shard at or after a position, wrapping around; -1 if there is none.
   */
  public int firstFrom(long position, IntPredicate eligible) {
    int start = indexFrom(position);
    for (int i = 0; i < shardAt.length; i++) {
      int shard = shardAt[(start + i) % shardAt.length];
      if (eligible.test(shard)) {
        return shard;
      }
    }
    return -1;
  }

  /** Returns the unsigned distance from a position to a shard's next point. */
  public long distance(long position, int shard) {
    long[] points = positionsOf[shard];
    int found = Arrays.binarySearch(points, position);
    int next = found < 0 ? -found - 1 : found;
    return points[next % points.length] - position;
  }

  /** The index of the first point at or after a position; the number of points if there is none. */
  private int indexFrom(long position) {
    int i = Arrays.binarySearch(positions, position);
    if (i < 0) {
      return -i - 1;
    }
    // A binary search may find any of several points at one position.
    while (i > 0 && positions[i - 1] == position) {
      i--;
    }
    return i;
  }

  private static long position(String name, int number) {
    byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
    // The zero byte terminates the name, which keeps (name, number) pairs unambiguous.
    byte[] input =
        ByteBuffer.allocate(utf8.length + 1 + Integer.BYTES)
            .put(utf8)
            .put((byte) 0)
            .putInt(number)
            .array();
    return XXH3.hashBytesToLong(input);
  }

  private record Point(long position, int shard) {}
}
