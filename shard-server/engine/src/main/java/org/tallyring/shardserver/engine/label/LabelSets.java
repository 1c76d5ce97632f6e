package org.tallyring.shardserver.engine.label;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.Interval;

/**
 * The label sets of one metric. A <em>set</em> is a key slot plus the number of a
 * <em>combination</em> of label values, so matching a row compares two ints. Each set has its own
 * slot, by which the counts by label are stored.
 *
 * <p>A flush clears the sets. The combinations stay, because layers refer to their numbers.
 *
 * <p>In a snapshot, and anywhere else outside the range, a set is encoded as the key followed by
 * the <em>encoded values</em>: for each label, {@link #SEPARATOR} and the value, which is empty if
 * absent.
 */
public final class LabelSets {

  /** A control character, which no key or label value can contain. */
  public static final byte SEPARATOR = 0x1F;

  /** The maximum length of an encoded set. */
  public static final int MAX_LENGTH =
      KeyRules.MAX_LENGTH + LabelRules.MAX_LABELS * (1 + LabelRules.MAX_LENGTH);

  /** The maximum number of sets per key before storage format 3. */
  static final int MAX_SETS_PER_KEY = 1_000;

  private static final int SPARSE_RATIO = 32;

  private final KeyTable keys;

  /** Numbers the encoded values of each combination that a set has used. */
  private KeyTable combinations = new KeyTable("");

  private final List<LabelValues> labels;

  /** The labels that have unknown values from a range that exempted other values. */
  private final BitSet mergedUnknown = new BitSet();

  private LabelSetStore store = new LabelSetStore();
  private LabelSetIndex index = new LabelSetIndex(store);
  private int size;

  /** Whether sets were restored from snapshot pieces that refer to them by slot. */
  private boolean positional;

  /** Two ints per key slot: the key's newest set plus one, and its number of sets. */
  private int[] perKey = new int[16];

  /** Keeps the JIT compiler from eliminating the prefetching reads. */
  @SuppressWarnings("UnusedVariable")
  private int prefetchSink;

  public LabelSets(KeyTable keys, int labels) {
    this.keys = keys;
    this.labels = new ArrayList<>(Stream.generate(LabelValues::new).limit(labels).toList());
  }

  /** The number of sets, whose slots are dense from 0. */
  public int size() {
    return size;
  }

  /** The number of combinations, which are numbered from 0. */
  public int combinations() {
    return combinations.size();
  }

  public int keySlot(int set) {
    return store.keySlot(set);
  }

  public int combination(int set) {
    return store.combination(set);
  }

  /** A key's newest set, or {@link KeyTable#NO_SLOT}. */
  int latestOf(int keySlot) {
    return latestOf(perKey, keySlot);
  }

  private static int latestOf(int[] perKey, int keySlot) {
    return 2 * keySlot < perKey.length ? perKey[2 * keySlot] - 1 : KeyTable.NO_SLOT;
  }

  /** The sets of a key, newest first. */
  public IntStream setsOf(int keySlot) {
    return IntStream.iterate(latestOf(keySlot), set -> set != KeyTable.NO_SLOT, store::before);
  }

  private int sizeOf(int keySlot) {
    return 2 * keySlot < perKey.length ? perKey[2 * keySlot + 1] : 0;
  }

  /** The approximate heap size. */
  public long bytes() {
    return combinations.bytes()
        + store.bytes(size)
        + index.bytes()
        + (long) perKey.length * Integer.BYTES
        + labels.stream().mapToLong(LabelValues::bytes).sum();
  }

  /** The combination of some encoded values, or {@link KeyTable#NO_SLOT} if it is unknown. */
  public int combinationOf(byte[] values) {
    return combinations.slotOf(values);
  }

  /**
   * As {@link LabelSetIndex#guess}, and prefetches the data that {@link #slotOfAdded} reads.
   *
   * @param keySlots the key slots of the hashes, starting at {@code from}
   */
  public void guess(int[] keySlots, int from, long[] hashes, int[] guesses, int count) {
    index.guess(hashes, guesses, count);
    int sum = 0;
    for (int i = 0; i < count; i++) {
      // Only a row that adds a set reads its key's entry.
      sum += latestOf(guesses[i] == KeyTable.NO_SLOT ? keySlots[from + i] : 0);
    }
    prefetchSink = sum;
  }

  /** Whether a guess is the set of a key and a combination. */
  public boolean isMatch(int guess, int keySlot, int combination) {
    return index.isMatch(guess, keySlot, combination);
  }

  /**
   * The combination of some encoded values, which is added if it is new and within the limits.
   *
   * @return {@link KeyTable#NO_SLOT} if it is new and the key has too many sets or a label too many
   *     values
   */
  public int combinationOfAdded(int keySlot, byte[] values) {
    int existing = combinationOf(values);
    return existing != KeyTable.NO_SLOT || !hasRoomFor(keySlot, values)
        ? existing
        : addCombination(values);
  }

  /**
   * The slot of a set, which is added if it is new.
   *
   * @return {@link KeyTable#NO_SLOT} if it is new and the key has too many sets
   */
  public int slotOfAdded(int keySlot, int combination) {
    return sizeOf(keySlot) < MAX_SETS_PER_KEY
        ? add(keySlot, combination)
        : index.find(keySlot, combination);
  }

  /** Whether the limits allow another set for the key, and these values for the labels. */
  private boolean hasRoomFor(int keySlot, byte[] values) {
    if (sizeOf(keySlot) >= MAX_SETS_PER_KEY) {
      return false;
    }
    String[] decoded = decode(values);
    for (int label = 0; label < decoded.length; label++) {
      if (!labels.get(label).accepts(decoded[label])) {
        return false;
      }
    }
    return true;
  }

  private int addCombination(byte[] values) {
    String[] decoded = decode(values);
    int combination = combinations.slotOfAdded(values, 0, values.length);
    for (int label = 0; label < decoded.length; label++) {
      labels.get(label).put(combination, decoded[label]);
    }
    return combination;
  }

  /**
   * The combination of some encoded values, which is added if it is new, ignoring the limits.
   *
   * @throws IllegalArgumentException unless there is one value per label
   */
  public int restoreCombination(byte[] values) {
    int existing = combinationOf(values);
    return existing == KeyTable.NO_SLOT ? addCombination(values) : existing;
  }

  /** Appends a label, for which no combination has a value. Combinations keep their numbers. */
  public void addLabel() {
    KeyTable shorter = combinations;
    combinations = new KeyTable("");
    labels.add(new LabelValues());
    for (int number = 0; number < shorter.size(); number++) {
      addCombination(Bytes.concat(shorter.key(number), new byte[] {SEPARATOR}));
    }
  }

  /**
   * Whether all values of a combination are exempt from a day's limits, or count against them
   * already.
   *
   * @param separate whether the range has {@link Feature#SEPARATE_LABEL_LIMITS}
   */
  public boolean isAdmitted(int[][] day, int combination, boolean separate) {
    for (int label = 0; label < day.length; label++) {
      if (!isAdmitted(day, label, labels.get(label).of(combination), separate)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isAdmitted(int[][] day, int label, int value, boolean separate) {
    return (separate && value < LabelValues.EXEMPT_VALUES)
        || DailyLabelLimits.has(day, label, value);
  }

  /**
   * Counts values against a day's limits, and returns their combination. With separate limits, it
   * has {@link LabelRules#UNKNOWN} for each value that is over its limit. Without them, such a
   * value makes it NO_SLOT.
   *
   * @param overflowed receives the index of each label that is over its limit
   */
  public int admit(
      DailyLabelLimits limits,
      int[][] day,
      byte[] values,
      boolean separate,
      IntConsumer overflowed) {
    String[] decoded = decode(values);
    boolean complete = true;
    for (int label = 0; label < decoded.length; label++) {
      if (!isAdmitted(day, label, labels.get(label).numberOrNext(decoded[label]), separate)
          && !DailyLabelLimits.hasRoom(day, label)) {
        decoded[label] = LabelRules.UNKNOWN;
        complete = false;
        overflowed.accept(label);
      }
    }
    if (!complete && !separate) {
      return KeyTable.NO_SLOT;
    }
    int combination = restoreCombination(complete ? values : encode(decoded));
    for (int label = 0; label < decoded.length; label++) {
      int value = labels.get(label).of(combination);
      if (!decoded[label].equals(LabelRules.UNKNOWN) && !isAdmitted(day, label, value, separate)) {
        limits.add(day, label, value);
      }
    }
    return combination;
  }

  /** Whether some combination has {@link LabelRules#UNKNOWN} for a label. */
  public boolean hasUnknown(int label) {
    return labels.get(label).numberOf(LabelRules.UNKNOWN) != null;
  }

  /** Whether a value is exempt from the limits, so that no unknown value can stand for it. */
  public boolean isExempt(int label, String value) {
    return LabelRules.isNone(value)
        || (labels.get(label).numberOrNext(value) < LabelValues.EXEMPT_VALUES
            && !mergedUnknown.get(label));
  }

  /** Records that the unknown values so far came from other ranges, and can stand for any value. */
  public void markUnknownAsMerged() {
    IntStream.range(0, labels.size()).filter(this::hasUnknown).forEach(mergedUnknown::set);
  }

  public List<Integer> labelsWithMergedUnknown() {
    return mergedUnknown.stream().boxed().toList();
  }

  public void restoreMergedUnknown(int label) {
    require(label >= 0 && label < labels.size(), "the snapshot has values of an unknown label");
    mergedUnknown.set(label);
  }

  /**
   * Whether the limits of some times show that increments with some values of a label kept their
   * labels before storage format 11: only this label reached its limit, and each time it had those
   * values.
   */
  public boolean wereAdmitted(
      DailyLabelLimits limits, List<Interval> times, int label, List<String> values) {
    boolean reached = false;
    for (int[][] day : Iterables.concat(Lists.transform(times, limits::overlapping))) {
      for (int full = 0; full < day.length; full++) {
        if (!DailyLabelLimits.hasRoom(day, full)) {
          if (full != label || !hasAll(day, label, values)) {
            return false;
          }
          reached = true;
        }
      }
    }
    return reached;
  }

  private boolean hasAll(int[][] day, int label, List<String> values) {
    return values.stream()
        .allMatch(value -> DailyLabelLimits.has(day, label, labels.get(label).numberOrNext(value)));
  }

  /** The slot of a set, or {@link KeyTable#NO_SLOT}. */
  public int find(int keySlot, int combination) {
    return index.find(keySlot, combination);
  }

  /** Whether later pieces of a restore may refer to sets by slot, which forbids clearing them. */
  public boolean isPositional() {
    return positional;
  }

  /** The heap that {@link #clear} hands over to frozen layers or frees. */
  public long clearableBytes() {
    return size == 0
        ? 0
        : store.bytes(size)
            + index.bytes()
            + Integer.BYTES * (isSparse() ? 2L * size : perKey.length);
  }

  /** Whether so few keys have sets that a cleared store must not retain the array of all keys. */
  private boolean isSparse() {
    return size < perKey.length / SPARSE_RATIO;
  }

  /** Removes all sets, and returns the store that resolves their slots. */
  public LabelSetStore clear() {
    LabelSetStore cleared = store.closed(isSparse() ? takeSparseLatest() : takeLatest());
    store = new LabelSetStore();
    index = new LabelSetIndex(store);
    size = 0;
    return cleared;
  }

  private IntUnaryOperator takeLatest() {
    int[] byKey = perKey;
    perKey = new int[byKey.length];
    return keySlot -> latestOf(byKey, keySlot);
  }

  private IntUnaryOperator takeSparseLatest() {
    int[] keySlots =
        IntStream.range(0, size)
            .filter(set -> latestOf(keySlot(set)) == set)
            .map(this::keySlot)
            .sorted()
            .toArray();
    int[] latest = Arrays.stream(keySlots).map(this::latestOf).toArray();
    for (int keySlot : keySlots) {
      Arrays.fill(perKey, 2 * keySlot, 2 * keySlot + 2, 0);
    }
    return keySlot -> {
      int found = Arrays.binarySearch(keySlots, keySlot);
      return found < 0 ? KeyTable.NO_SLOT : latest[found];
    };
  }

  /** The slot of a set, which is added if it is new, ignoring the limits. */
  public int add(int keySlot, int combination) {
    int set = size;
    int existing = index.putIfAbsent(keySlot, combination, set);
    if (existing != KeyTable.NO_SLOT) {
      return existing;
    }
    store.append(set, keySlot, combination, latestOf(keySlot));
    if (2 * keySlot >= perKey.length) {
      perKey = Arrays.copyOf(perKey, 2 * (keySlot + keySlot / 2 + 1));
    }
    perKey[2 * keySlot] = set + 1;
    perKey[2 * keySlot + 1]++;
    size++;
    return set;
  }

  /**
   * Adds an encoded set from a snapshot, ignoring the limits.
   *
   * @throws IllegalArgumentException if it is a duplicate, or its key is unknown
   */
  public void restore(byte[] bytes, int offset, int length) {
    positional = true;
    int end = offset + length;
    int keyEnd = partEnd(bytes, offset, end);
    int keySlot = keys.slotOf(Arrays.copyOfRange(bytes, offset, keyEnd));
    require(keySlot != KeyTable.NO_SLOT, "the snapshot has labels of an unknown key");
    byte[] values = Arrays.copyOfRange(bytes, keyEnd, end);
    int combination = restoreCombination(values);
    require(
        index.find(keySlot, combination) == KeyTable.NO_SLOT,
        "the snapshot has a duplicate label set");
    add(keySlot, combination);
  }

  private static byte[] encode(String[] values) {
    String separator = Character.toString(SEPARATOR);
    return (separator + String.join(separator, values)).getBytes(StandardCharsets.UTF_8);
  }

  /** Decodes encoded values into one string per label. */
  private String[] decode(byte[] values) {
    String[] decoded = new String[labels.size()];
    int at = 0;
    for (int label = 0; label < decoded.length; label++) {
      require(at < values.length, "the snapshot has a set with too few labels");
      int end = partEnd(values, at + 1, values.length);
      decoded[label] = new String(values, at + 1, end - at - 1, StandardCharsets.UTF_8);
      at = end;
    }
    require(at == values.length, "the snapshot has a set with too many labels");
    return decoded;
  }

  /** The end of the key or value that starts at an offset. */
  public static int partEnd(byte[] bytes, int offset, int end) {
    int at = offset;
    while (at < end && bytes[at] != SEPARATOR) {
      at++;
    }
    return at;
  }

  /** A view of the current sets, which any thread may read while more are added. */
  public Frozen frozen() {
    return new Frozen(
        keys.frozenKeys(), combinations.frozenKeys(), combinations.size(), store.frozen(), size);
  }

  /** An immutable view of {@code size} sets. */
  public record Frozen(
      KeyStore keys, KeyStore combinations, int combinationCount, LabelSetStore store, int size) {

    /**
     * Encodes a set at the start of an array, and returns its length.
     *
     * @param to must have room for {@link LabelSets#MAX_LENGTH} bytes
     */
    public int copy(int set, byte[] to) {
      int length = keys.copy(store.keySlot(set), to, 0);
      return length + combinations.copy(store.combination(set), to, length);
    }

    /** The value of a label, by its index, in a combination. */
    public String value(int combination, int label) {
      return LabelSets.value(combinations.get(combination), label);
    }
  }

  /** The encoded values of a combination. */
  public byte[] values(int combination) {
    return combinations.key(combination);
  }

  /** The value of a label, by its index, in some encoded values. */
  public static String value(byte[] values, int label) {
    int start = 1;
    for (int skipped = 0; skipped < label; skipped++) {
      start = partEnd(values, start, values.length) + 1;
    }
    int end = partEnd(values, start, values.length);
    return start == end
        ? LabelRules.NONE
        : new String(values, start, end - start, StandardCharsets.UTF_8);
  }
}
