package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.shardserver.engine.key.SlotIndex;
import org.tallyring.topology.hash.KeyHash;

/**
 * Interns the label sets of recent batches, numbered from 1. Producers send the same sets
 * repeatedly, so callers cache their work per set by number, and a row costs one lookup.
 *
 * <p>Different encodings of one set get different numbers, which affects only performance.
 */
public final class ReceivedLabels {

  /** The number of the empty label set. */
  public static final int NONE = 0;

  /** The limit on the serialized sets that are retained between batches. */
  private static final int MAX_RETAINED_BYTES = 32 << 10;

  /** More than the retained sets need, because labels of invalid sets take space too. */
  private static final int MAX_TUPLE_BYTES = 256 << 10;

  private static final byte[] NO_BYTES = {};

  private final KeyHash hash = new KeyHash("");
  private final SlotIndex index = new SlotIndex();
  private final List<byte[]> sets = new ArrayList<>(List.of(NO_BYTES));
  private final LabelTuples tuples = new LabelTuples();
  private int bytes;

  /** The number of label sets, including {@link #NONE}. */
  public int size() {
    return sets.size();
  }

  /** Whether this instance should be replaced before the next batch. */
  boolean isFull() {
    return bytes > MAX_RETAINED_BYTES || tuples.bytes() > MAX_TUPLE_BYTES;
  }

  LabelTuples tuples() {
    return tuples;
  }

  /**
   * Interns a label set and returns its number.
   *
   * @param from holds the untrusted bytes of a {@link LabelSet}
   * @throws InvalidProtocolBufferException if they are malformed
   */
  int numberOf(byte[] from, int start, int length) throws InvalidProtocolBufferException {
    int tag = (int) hash.hash(from, start, length);
    long[] entries = index.entries(tag);
    int mask = entries.length - 1;
    for (int probe = tag & mask; entries[probe] != 0; probe = (probe + 1) & mask) {
      int number = (int) entries[probe] - 1;
      if ((int) (entries[probe] >>> 32) == tag && isSame(sets.get(number), from, start, length)) {
        return number;
      }
    }
    byte[] set = Arrays.copyOfRange(from, start, start + length);
    // Parsed only to validate it.
    var _ = LabelSet.parseFrom(set);
    index.add(tag, sets.size());
    sets.add(set);
    bytes += length;
    return sets.size() - 1;
  }

  private static boolean isSame(byte[] set, byte[] from, int start, int length) {
    return Arrays.equals(set, 0, set.length, from, start, start + length);
  }

  /** A set's label values by label name. */
  public Map<String, String> values(int number) {
    try {
      return LabelSet.parseFrom(sets.get(number)).getLabelsMap();
    } catch (InvalidProtocolBufferException impossible) {
      throw new IllegalStateException(
          "cannot parse labels that were already validated", impossible);
    }
  }
}
