package org.tallyring.shardserver.engine.layer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import me.lemire.integercompression.IntWrapper;
import me.lemire.integercompression.NewPFD;

/**
 * Up to {@value #CAPACITY} ascending cells, and their encoding. Part of the storage format.
 *
 * <p>An encoded block is a sequence of little-endian ints: a header, the first slot, then columns
 * compressed with NewPFD. The columns are the slot gaps, the combinations if any is not 0, and one
 * to three 28-bit digits of the counts. Values are reduced by their least possible value, so a
 * dense run of slots or of ones takes no bits.
 */
final class CellBlock {

  static final int CAPACITY = 1_024;

  /** NewPFD compresses whole groups of this size. */
  private static final int GROUP = 128;

  private static final int DIGIT_BITS = 28;
  private static final long DIGIT_MASK = (1L << DIGIT_BITS) - 1;
  private static final int MAX_COLUMNS = 5;

  private static final int SIZE_MASK = 0xFFFF;
  private static final int LABELLED = 1 << 16;
  private static final int SIGNED = 1 << 17;
  private static final int DIGITS_SHIFT = 18;

  final int[] slots = new int[CAPACITY];
  final int[] combinations = new int[CAPACITY];
  final long[] counts = new long[CAPACITY];
  int size;

  private final NewPFD codec = new NewPFD();
  private final int[] column = new int[CAPACITY];
  private int[] words = {};

  /** Encodes the cells, of which there is at least one. */
  byte[] encode() {
    boolean labelled = false;
    boolean signed = false;
    for (int i = 0; i < size; i++) {
      labelled |= combinations[i] != 0;
      signed |= counts[i] < 0;
    }
    long bits = 0;
    for (int i = 0; i < size; i++) {
      bits |= reduced(counts[i], signed);
    }
    int digits = (Long.SIZE - Long.numberOfLeadingZeros(bits) + DIGIT_BITS - 1) / DIGIT_BITS;
    reserve(2 * MAX_COLUMNS * CAPACITY);
    words[0] = size | (labelled ? LABELLED : 0) | (signed ? SIGNED : 0) | digits << DIGITS_SHIFT;
    words[1] = slots[0];
    IntWrapper end = new IntWrapper(2);
    for (int i = 0; i < size; i++) {
      column[i] = i == 0 ? 0 : slots[i] - slots[i - 1] - (labelled ? 0 : 1);
    }
    compress(end);
    if (labelled) {
      for (int i = 0; i < size; i++) {
        column[i] = combinations[i] - lowestCombination(i);
      }
      compress(end);
    }
    for (int digit = 0; digit < digits; digit++) {
      for (int i = 0; i < size; i++) {
        column[i] = (int) (reduced(counts[i], signed) >>> (digit * DIGIT_BITS) & DIGIT_MASK);
      }
      compress(end);
    }
    ByteBuffer bytes = ByteBuffer.allocate(end.get() * Integer.BYTES);
    bytes.order(ByteOrder.LITTLE_ENDIAN).asIntBuffer().put(words, 0, end.get());
    return bytes.array();
  }

  /** Replaces the cells with those of an encoded block. */
  void decode(byte[] bytes, int offset, int length) {
    reserve(length / Integer.BYTES);
    ByteBuffer.wrap(bytes, offset, length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .asIntBuffer()
        .get(words, 0, length / Integer.BYTES);
    int header = words[0];
    size = header & SIZE_MASK;
    boolean labelled = (header & LABELLED) != 0;
    IntWrapper position = new IntWrapper(2);
    uncompress(position);
    int leastGap = labelled ? 0 : 1;
    slots[0] = words[1];
    for (int i = 1; i < size; i++) {
      slots[i] = slots[i - 1] + column[i] + leastGap;
    }
    Arrays.fill(combinations, 0, size, 0);
    if (labelled) {
      uncompress(position);
      for (int i = 0; i < size; i++) {
        combinations[i] = column[i] + lowestCombination(i);
      }
    }
    Arrays.fill(counts, 0, size, 0);
    for (int digit = 0; digit < header >>> DIGITS_SHIFT; digit++) {
      uncompress(position);
      for (int i = 0; i < size; i++) {
        counts[i] |= (long) column[i] << (digit * DIGIT_BITS);
      }
    }
    boolean signed = (header & SIGNED) != 0;
    for (int i = 0; i < size; i++) {
      counts[i] = signed ? CodedInputStream.decodeZigZag64(counts[i]) : counts[i] + 1;
    }
  }

  private int lowestCombination(int index) {
    return index > 0 && slots[index] == slots[index - 1] ? combinations[index - 1] + 1 : 0;
  }

  private static long reduced(long count, boolean signed) {
    return signed ? CodedOutputStream.encodeZigZag64(count) : count - 1;
  }

  private void reserve(int count) {
    if (words.length < count) {
      words = new int[Math.max(count, 2 * words.length)];
    }
  }

  private int paddedSize() {
    return (size + GROUP - 1) / GROUP * GROUP;
  }

  private void compress(IntWrapper end) {
    Arrays.fill(column, size, paddedSize(), 0);
    codec.headlessCompress(column, new IntWrapper(0), paddedSize(), words, end);
  }

  private void uncompress(IntWrapper position) {
    codec.headlessUncompress(
        words, position, words.length - position.get(), column, new IntWrapper(0), paddedSize());
  }
}
