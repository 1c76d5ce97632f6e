package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Up to where the logs were counted that increments are read from. Whoever reads one sends its rows
 * in their order, so everything up to the highest position that was applied counts already.
 *
 * <p>After a restore a range has keys of several earlier ranges, each of which had come to a
 * position of its own: those are kept beside it, until the range itself has passed them.
 */
public final class SourcePositions {

  /** In place of a position: nothing was counted. */
  public static final long NOTHING = -1;

  /** The most parts of sources that a range remembers of a namespace; each takes some 250 bytes. */
  public static final int MAX_PARTS = 10_000;

  private static final int PART_BYTES = 250;

  private final Map<Part, Reached> parts = new LinkedHashMap<>();

  /** A part of a source. */
  public record Part(String source, String part) {}

  /** How far a part was counted. */
  public static final class Reached {

    private long position = NOTHING;
    private final List<EarlierPosition> earlier = new ArrayList<>(0);

    /** The highest position that holds for all keys of the range. */
    long position() {
      return position;
    }

    /** The highest position that was counted of a key. */
    public long of(byte[] keys, int start, int length) {
      long highest = position;
      for (EarlierPosition each : earlier) {
        if (each.position > highest && each.isOf(keys, start, length)) {
          highest = each.position;
        }
      }
      return highest;
    }

    /** Takes in that everything up to a position is counted. */
    public void advance(long to) {
      if (to > position) {
        position = to;
        if (!earlier.isEmpty()) {
          earlier.removeIf(each -> each.position <= to);
        }
      }
    }
  }

  /** Up to where the keys were counted that an earlier range had. */
  private record EarlierPosition(
      String namespace, KeyHash hash, RangeTable table, int rangeId, long position) {

    boolean isOf(byte[] keys, int start, int length) {
      return table.rangeOf(hash.hash(keys, start, length)) == rangeId;
    }
  }

  /** Takes a part's position. */
  @FunctionalInterface
  public interface Visitor {
    /** Takes a part's position. */
    void visit(Part part, long position);
  }

  boolean isEmpty() {
    return parts.isEmpty();
  }

  /** How many parts would be remembered with some others. */
  public int sizeWith(List<Part> others) {
    return parts.size()
        + (int) others.stream().distinct().filter(part -> !parts.containsKey(part)).count();
  }

  /** How far a part was counted; it is remembered from here on. */
  public Reached of(Part part) {
    return parts.computeIfAbsent(part, absent -> new Reached());
  }

  /** Shows up to where the parts of a source were counted for all keys of the range. */
  public void forEach(String source, Visitor visitor) {
    parts.forEach(
        (part, reached) -> {
          if (part.source.equals(source) && reached.position != NOTHING) {
            visitor.visit(part, reached.position);
          }
        });
  }

  /** What they take in memory, about. */
  public long bytes() {
    long earlier = parts.values().stream().mapToLong(reached -> reached.earlier.size()).sum();
    return (parts.size() + earlier) * PART_BYTES;
  }

  /** Everything, as a snapshot has it. */
  public List<SnapshotSourcePosition> stored() {
    List<SnapshotSourcePosition> stored = new ArrayList<>();
    parts.forEach(
        (part, reached) -> {
          SnapshotSourcePosition.Builder position =
              SnapshotSourcePosition.newBuilder().setSource(part.source).setPart(part.part);
          stored.add(position.setPosition(reached.position).build());
          for (EarlierPosition each : reached.earlier) {
            stored.add(
                position
                    .setPosition(each.position)
                    .setRangeCount(each.table.rangeCount())
                    .setRangeId(each.rangeId)
                    .setNamespace(each.namespace)
                    .build());
          }
        });
    return stored;
  }

  /**
   * Adds what a snapshot says.
   *
   * @throws IllegalArgumentException if it is about an earlier range that cannot have been
   */
  public void restore(SnapshotSourcePosition stored) {
    Reached reached = of(new Part(stored.getSource(), stored.getPart()));
    if (stored.getRangeCount() == 0) {
      reached.advance(stored.getPosition());
    } else if (stored.getPosition() > reached.position) {
      reached.earlier.add(
          new EarlierPosition(
              stored.getNamespace(),
              new KeyHash(stored.getNamespace()),
              new RangeTable(stored.getRangeCount()),
              stored.getRangeId(),
              stored.getPosition()));
    }
  }
}
