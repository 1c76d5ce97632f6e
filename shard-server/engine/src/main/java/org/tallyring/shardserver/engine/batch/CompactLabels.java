package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.topology.name.LabelRules;

/**
 * Decodes the dictionary-encoded label sets of a batch. Converts them to serialized {@link
 * LabelSet}s, so that other code handles only one representation.
 */
final class CompactLabels {

  /** Must match {@link org.tallyring.topology.name.NameRules}. */
  private static final int MAX_NAME_BYTES = 64;

  /** The tag of the map in a {@link LabelSet}, and of the name in a map entry. */
  private static final int FIRST_FIELD = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** The tag of the value in a map entry. */
  private static final int SECOND_FIELD = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final int MAX_SET_BYTES =
      LabelRules.MAX_LABELS * (8 + MAX_NAME_BYTES + LabelRules.MAX_LENGTH);

  /** Marks a set that is empty or does not fit in a tuple. */
  private static final long NO_TUPLE = 0;

  /** The offsets and lengths of the strings in the message. */
  private final IntColumn nameStarts = new IntColumn();

  private final IntColumn nameLengths = new IntColumn();
  private final IntColumn valueStarts = new IntColumn();
  private final IntColumn valueLengths = new IntColumn();

  /** For each set and name, the 1-based index of the value, or 0 for none. */
  private final IntColumn values = new IntColumn();

  /** For each name and value, the pair's {@link LabelTuples} number, or 0 until a set uses it. */
  private final IntColumn labels = new IntColumn();

  private final byte[] set = new byte[MAX_SET_BYTES];

  void clear() {
    nameStarts.clear();
    nameLengths.clear();
    valueStarts.clear();
    valueLengths.clear();
    values.clear();
    labels.clear();
  }

  void readName(CodedInputStream input) throws IOException {
    readString(input, nameStarts, nameLengths);
  }

  void readValue(CodedInputStream input) throws IOException {
    readString(input, valueStarts, valueLengths);
  }

  private static void readString(CodedInputStream input, IntColumn starts, IntColumn lengths)
      throws IOException {
    int length = input.readRawVarint32();
    starts.add(input.getTotalBytesRead());
    lengths.add(length);
    input.skipRawBytes(length);
  }

  void readSetValues(CodedInputStream input, int tag, byte[] bytes) throws IOException {
    values.read(input, tag, bytes);
  }

  boolean isEmpty() {
    return values.isEmpty();
  }

  /** Whether every set has one in-bounds element per name, and no string is too long. */
  boolean isValid() {
    int names = nameLengths.size();
    if (values.isEmpty()) {
      return true;
    }
    if (names == 0 || names > LabelRules.MAX_LABELS || values.size() % names != 0) {
      return false;
    }
    return areBelow(nameLengths, MAX_NAME_BYTES + 1)
        && areBelow(valueLengths, LabelRules.MAX_LENGTH + 1)
        && areBelow(values, valueLengths.size() + 1);
  }

  private static boolean areBelow(IntColumn numbers, int bound) {
    for (int i = 0; i < numbers.size(); i++) {
      if (numbers.get(i) < 0 || numbers.get(i) >= bound) {
        return false;
      }
    }
    return true;
  }

  /**
   * Appends the number of each label set to {@code sets}. Requires {@link #isValid}.
   *
   * @param bytes the serialized batch
   * @throws InvalidProtocolBufferException if a string is not valid UTF-8
   */
  void addTo(IntColumn sets, ReceivedLabels received, byte[] bytes)
      throws InvalidProtocolBufferException {
    int names = nameLengths.size();
    int pairCount = names * valueLengths.size();
    Arrays.fill(labels.resize(pairCount), 0, pairCount, 0);
    LabelTuples tuples = received.tuples();
    for (int first = 0; first < values.size(); first += names) {
      long tuple = tuple(first, names, tuples, bytes);
      int number = tuple == NO_TUPLE ? ReceivedLabels.NONE : tuples.numberOf(tuple);
      if (number == ReceivedLabels.NONE) {
        number = received.numberOf(set, 0, write(first, names, bytes));
        if (tuple != NO_TUPLE) {
          tuples.put(tuple, number);
        }
      }
      sets.add(number);
    }
  }

  /** Packs the set whose values start at index {@code first} into a tuple. */
  private long tuple(int first, int names, LabelTuples tuples, byte[] bytes) {
    long tuple = NO_TUPLE;
    for (int name = 0; name < names; name++) {
      int value = values.get(first + name) - 1;
      int label = value < 0 ? 0 : label(name, value, tuples, bytes);
      if (!LabelTuples.fits(label)) {
        return NO_TUPLE;
      }
      tuple = LabelTuples.with(tuple, label);
    }
    return tuple;
  }

  private int label(int name, int value, LabelTuples tuples, byte[] bytes) {
    int index = name * valueLengths.size() + value;
    if (labels.get(index) == 0) {
      labels.set(index, tuples.label(set, writeLabel(0, name, value, bytes)));
    }
    return labels.get(index);
  }

  /** Serializes the set whose values start at index {@code first}, and returns its length. */
  private int write(int first, int names, byte[] bytes) {
    int at = 0;
    for (int name = 0; name < names; name++) {
      int value = values.get(first + name) - 1;
      at = value < 0 ? at : writeLabel(at, name, value, bytes);
    }
    return at;
  }

  private int writeLabel(int start, int name, int value, byte[] bytes) {
    int nameLength = nameLengths.get(name);
    int valueLength = valueLengths.get(value);
    int entryLength = 2 + nameLength + 1 + sizeOfLength(valueLength) + valueLength;
    int at = writeLength(start, FIRST_FIELD, entryLength);
    at = writeString(at, FIRST_FIELD, bytes, nameStarts.get(name), nameLength);
    return writeString(at, SECOND_FIELD, bytes, valueStarts.get(value), valueLength);
  }

  private int writeString(int at, int field, byte[] bytes, int start, int length) {
    int stringAt = writeLength(at, field, length);
    System.arraycopy(bytes, start, set, stringAt, length);
    return stringAt + length;
  }

  private int writeLength(int at, int field, int length) {
    set[at] = (byte) field;
    if (sizeOfLength(length) == 1) {
      set[at + 1] = (byte) length;
      return at + 2;
    }
    set[at + 1] = (byte) (length | 0x80);
    set[at + 2] = (byte) (length >>> 7);
    return at + 3;
  }

  /** The size of a varint length. Strings and entries are shorter than 2^14 bytes. */
  private static int sizeOfLength(int length) {
    return length < 0x80 ? 1 : 2;
  }
}
