package org.tallyring.shardserver.engine.layer;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.stream.IntStream;
import me.lemire.integercompression.IntWrapper;
import me.lemire.integercompression.NewPFD;

/**
 * Up to {@value #CAPACITY} ascending cells, and their encoding. Part of the storage format.
 *
 * <p>An encoded block is a sequence of little-endian ints: a header, the first slot, then columns
 * compressed with NewPFD. The columns are the slot gaps, the combinations if any is not 0, and one
 * to three 28-bit digits of the counts. Values are reduced by their least possible value, so a
 * dense run of slots or of ones takes no bits.
 *
 * <p>A block of values continues with their times and their orders. Each is the lowest one in two
 * ints, the number of digits, and the digits of the differences to it. If cells have bytes, their
 * lengths follow in the same form, and then the bytes.
 */
final class CellBlock {

  static final int CAPACITY = 1_024;

  /** NewPFD compresses whole groups of this size. */
  private static final int GROUP = 128;

  private static final int DIGIT_BITS = 28;
  private static final long DIGIT_MASK = (1L << DIGIT_BITS) - 1;
  private static final int MAX_COLUMNS = 13;

  private static final int SIZE_MASK = 0xFFFF;
  private static final int LABELLED = 1 << 16;
  private static final int SIGNED = 1 << 17;
  private static final int DIGITS_SHIFT = 18;
  private static final int DIGITS_MASK = 3;
  private static final int VALUED = 1 << 20;
  private static final int WITH_BYTES = 1 << 21;

  /** A block ends once its cells have this many bytes, because a lookup reads all of them. */
  private static final int FULL_BYTES = 16 << 10;

  final int[] slots = new int[CAPACITY];
  final int[] combinations = new int[CAPACITY];
  final long[] counts = new long[CAPACITY];
  int size;

  /** Whether the counts are values. Only then do the next two arrays have elements. */
  boolean valued;

  long[] times = {};
  long[] orders = {};

  /** The bytes of cell {@code i} lie between {@code starts[i]} and {@code starts[i + 1]}. */
  private byte[] contents = {};

  private long[] starts = {};
  private boolean withBytes;

  private final NewPFD codec = new NewPFD();
  private final int[] column = new int[CAPACITY];
  private int[] words = {};

  void setValued(boolean values) {
    valued = values;
    if (values && times.length == 0) {
      times = new long[CAPACITY];
      orders = new long[CAPACITY];
    }
  }

  /** Sets the bytes of the next cell. Either all cells of a block have some, or none has. */
  void setNextBytes(ByteString bytes) {
    setWithBytes(!bytes.isEmpty());
    if (withBytes) {
      int start = (int) starts[size];
      contents = Bytes.ensureCapacity(contents, start + bytes.size(), FULL_BYTES);
      bytes.copyTo(contents, start);
      starts[size + 1] = starts[size] + bytes.size();
    }
  }

  private void setWithBytes(boolean present) {
    withBytes = present;
    if (present && starts.length == 0) {
      starts = new long[CAPACITY + 1];
    }
  }

  boolean isFull() {
    return size == CAPACITY || (withBytes && starts[size] >= FULL_BYTES);
  }

  ByteString bytes(int index) {
    return withBytes
        ? ByteString.copyFrom(
            contents, (int) starts[index], (int) (starts[index + 1] - starts[index]))
        : ByteString.EMPTY;
  }

  void visit(int index, Layer.CellConsumer consumer) {
    if (valued) {
      consumer.acceptValue(
          slots[index], combinations[index], counts[index], times[index], orders[index]);
    } else {
      consumer.accept(slots[index], combinations[index], counts[index]);
    }
  }

  /** Encodes the cells, of which there is at least one. */
  byte[] encode() {
    boolean labelled = false;
    boolean signed = false;
    for (int i = 0; i < size; i++) {
      labelled |= combinations[i] != 0;
      signed |= counts[i] <= 0;
    }
    long bits = 0;
    for (int i = 0; i < size; i++) {
      bits |= reduced(counts[i], signed);
    }
    int digits = digits(bits);
    reserve(2 * MAX_COLUMNS * CAPACITY);
    words[0] =
        size
            | (labelled ? LABELLED : 0)
            | (signed ? SIGNED : 0)
            | digits << DIGITS_SHIFT
            | (valued ? VALUED : 0)
            | (withBytes ? WITH_BYTES : 0);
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
    if (valued) {
      encodeRelative(times, end);
      encodeRelative(orders, end);
    }
    if (withBytes) {
      encodeRelative(
          IntStream.range(0, size).mapToLong(i -> starts[i + 1] - starts[i]).toArray(), end);
    }
    int contentBytes = withBytes ? (int) starts[size] : 0;
    ByteBuffer bytes = ByteBuffer.allocate(end.get() * Integer.BYTES + contentBytes);
    bytes.put(end.get() * Integer.BYTES, contents, 0, contentBytes);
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
    for (int digit = 0; digit < (header >>> DIGITS_SHIFT & DIGITS_MASK); digit++) {
      uncompress(position);
      for (int i = 0; i < size; i++) {
        counts[i] |= (long) column[i] << (digit * DIGIT_BITS);
      }
    }
    boolean signed = (header & SIGNED) != 0;
    for (int i = 0; i < size; i++) {
      counts[i] = signed ? CodedInputStream.decodeZigZag64(counts[i]) : counts[i] + 1;
    }
    setValued((header & VALUED) != 0);
    if (valued) {
      decodeRelative(times, position);
      decodeRelative(orders, position);
    }
    setWithBytes((header & WITH_BYTES) != 0);
    if (withBytes) {
      contents = bytes;
      decodeRelative(starts, position);
      starts[size] = (long) offset + length;
      for (int i = size - 1; i >= 0; i--) {
        starts[i] = starts[i + 1] - starts[i];
      }
    }
  }

  private void encodeRelative(long[] numbers, IntWrapper end) {
    long lowest = Arrays.stream(numbers, 0, size).min().orElseThrow();
    int digits = digits(Arrays.stream(numbers, 0, size).max().orElseThrow() - lowest);
    words[end.get()] = (int) lowest;
    words[end.get() + 1] = (int) (lowest >>> Integer.SIZE);
    words[end.get() + 2] = digits;
    end.add(3);
    for (int digit = 0; digit < digits; digit++) {
      for (int i = 0; i < size; i++) {
        column[i] = (int) ((numbers[i] - lowest) >>> (digit * DIGIT_BITS) & DIGIT_MASK);
      }
      compress(end);
    }
  }

  private void decodeRelative(long[] numbers, IntWrapper position) {
    int at = position.get();
    Arrays.fill(
        numbers, 0, size, Integer.toUnsignedLong(words[at]) | (long) words[at + 1] << Integer.SIZE);
    position.add(3);
    for (int digit = 0; digit < words[at + 2]; digit++) {
      uncompress(position);
      for (int i = 0; i < size; i++) {
        numbers[i] += (long) column[i] << (digit * DIGIT_BITS);
      }
    }
  }

  private static int digits(long bits) {
    return (Long.SIZE - Long.numberOfLeadingZeros(bits) + DIGIT_BITS - 1) / DIGIT_BITS;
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
