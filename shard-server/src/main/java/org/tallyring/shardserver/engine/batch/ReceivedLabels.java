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
 * The different sets of labels that batches came with of late, numbered from 1. A producer sends
 * the same ones again and again, so what was found out about a set is kept by its number and found
 * out once, and a row costs the look at a number.
 *
 * <p>Two messages that say the same in other bytes have two numbers. That is only slower.
 */
public final class ReceivedLabels {

  /** The number of no labels. */
  public static final int NONE = 0;

  /** So many bytes of sets are kept for later batches. */
  private static final int MOST_KEPT_BYTES = 32 << 10;

  /** More than so many sets need: labels of what turned out to be no set count, too. */
  private static final int MOST_TUPLE_BYTES = 256 << 10;

  private static final byte[] NO_BYTES = {};

  private final KeyHash hash = new KeyHash("");
  private final SlotIndex index = new SlotIndex();
  private final List<byte[]> sets = new ArrayList<>(List.of(NO_BYTES));
  private final LabelTuples tuples = new LabelTuples();
  private int bytes;

  /** How many numbers there are. */
  public int size() {
    return sets.size();
  }

  /** Whether there are enough of them to begin anew with the next batch. */
  boolean isFull() {
    return bytes > MOST_KEPT_BYTES || tuples.bytes() > MOST_TUPLE_BYTES;
  }

  /** The numbers of some sets by what they consist of. */
  LabelTuples tuples() {
    return tuples;
  }

  /**
   * The number of a set.
   *
   * @param from holds a {@link LabelSet}, or anything
   * @throws InvalidProtocolBufferException if it is none
   */
  int numberOf(byte[] from, int start, int length) throws InvalidProtocolBufferException {
    int tag = (int) hash.hash(from, start, length);
    long[] entries = index.entries(tag);
    int mask = entries.length - 1;
    for (int place = tag & mask; entries[place] != 0; place = (place + 1) & mask) {
      int number = (int) entries[place] - 1;
      if ((int) (entries[place] >>> 32) == tag && isSame(sets.get(number), from, start, length)) {
        return number;
      }
    }
    byte[] set = Arrays.copyOfRange(from, start, start + length);
    // Only whether it can be read.
    var unused = LabelSet.parseFrom(set);
    index.add(tag, sets.size());
    sets.add(set);
    bytes += length;
    return sets.size() - 1;
  }

  private static boolean isSame(byte[] set, byte[] from, int start, int length) {
    return Arrays.equals(set, 0, set.length, from, start, start + length);
  }

  /** The values of a set by the names of the labels. */
  public Map<String, String> values(int number) {
    try {
      return LabelSet.parseFrom(sets.get(number)).getLabelsMap();
    } catch (InvalidProtocolBufferException impossible) {
      throw new IllegalStateException(
          "cannot parse labels that were already validated", impossible);
    }
  }
}
