package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.topology.name.LabelRules;

/**
 * The sets of labels of a batch that names each label and each value once. They are turned into
 * {@link LabelSet}s, as batches have them otherwise, so nothing else has to know two forms.
 */
final class CompactLabels {

  /** As {@link org.tallyring.topology.name.NameRules} have it. */
  private static final int LONGEST_NAME = 64;

  /** The map in the set, and the name in its entry. */
  private static final int FIRST_FIELD = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** The value in an entry. */
  private static final int SECOND_FIELD = 2 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final int LONGEST_SET =
      LabelRules.MAX_LABELS * (8 + LONGEST_NAME + LabelRules.MAX_LENGTH);

  /** A set of no labels, or of some that are in no tuple. */
  private static final long NO_TUPLE = 0;

  /** Where texts begin, and how long they are. */
  private final IntColumn nameStarts = new IntColumn();

  private final IntColumn nameLengths = new IntColumn();
  private final IntColumn valueStarts = new IntColumn();
  private final IntColumn valueLengths = new IntColumn();

  /** For each set, for each name the number of its value, from 1; 0 for none. */
  private final IntColumn values = new IntColumn();

  /** For each name and each value the number of both together, 0 until some set has them. */
  private final IntColumn labels = new IntColumn();

  private final byte[] set = new byte[LONGEST_SET];

  void clear() {
    nameStarts.clear();
    nameLengths.clear();
    valueStarts.clear();
    valueLengths.clear();
    values.clear();
    labels.clear();
  }

  void readName(CodedInputStream input) throws IOException {
    readText(input, nameStarts, nameLengths);
  }

  void readValue(CodedInputStream input) throws IOException {
    readText(input, valueStarts, valueLengths);
  }

  private static void readText(CodedInputStream input, IntColumn starts, IntColumn lengths)
      throws IOException {
    int length = input.readRawVarint32();
    starts.add(input.getTotalBytesRead());
    lengths.add(length);
    input.skipRawBytes(length);
  }

  void readSetValues(CodedInputStream input, int tag, byte[] bytes) throws IOException {
    values.read(input, tag, bytes);
  }

  /** Whether there are no sets. */
  boolean isEmpty() {
    return values.isEmpty();
  }

  /** Whether every set has a value or none for each name, and no text is too long. */
  boolean isRight() {
    int names = nameLengths.size();
    if (values.isEmpty()) {
      return true;
    }
    if (names == 0 || names > LabelRules.MAX_LABELS || values.size() % names != 0) {
      return false;
    }
    return areBelow(nameLengths, LONGEST_NAME + 1)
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
   * Adds the numbers of the sets, if they are right.
   *
   * @param bytes the message
   * @throws InvalidProtocolBufferException if some text is not in UTF-8
   */
  void addTo(IntColumn sets, ReceivedLabels received, byte[] bytes)
      throws InvalidProtocolBufferException {
    int names = nameLengths.size();
    int most = names * valueLengths.size();
    Arrays.fill(labels.ofSize(most), 0, most, 0);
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

  /** What the set consists of whose values begin at a place. */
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
    int place = name * valueLengths.size() + value;
    if (labels.get(place) == 0) {
      labels.set(place, tuples.label(set, writeLabel(0, name, value, bytes)));
    }
    return labels.get(place);
  }

  /** Writes the {@link LabelSet} whose values begin at a place; returns its length. */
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
    at = writeText(at, FIRST_FIELD, bytes, nameStarts.get(name), nameLength);
    return writeText(at, SECOND_FIELD, bytes, valueStarts.get(value), valueLength);
  }

  private int writeText(int at, int field, byte[] bytes, int start, int length) {
    int textAt = writeLength(at, field, length);
    System.arraycopy(bytes, start, set, textAt, length);
    return textAt + length;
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

  /** No text and no entry has 2^14 bytes. */
  private static int sizeOfLength(int length) {
    return length < 0x80 ? 1 : 2;
  }
}
