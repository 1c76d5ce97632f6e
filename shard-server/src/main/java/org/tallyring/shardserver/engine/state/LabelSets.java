package org.tallyring.shardserver.engine.state;

import static org.tallyring.shardserver.engine.state.SnapshotChecks.require;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/**
 * The sets of labels' values that the keys of one metric were counted with. Each has a slot, as
 * keys have, and counts by slot.
 *
 * <p>A flush clears the sets. The combinations stay, because layers refer to their numbers.
 *
 * <p>A set is the slot of a key and the number of a combination of values, of which there are few:
 * that of a row is found by comparing two numbers. In a snapshot, and wherever else it leaves the
 * range, it is the key, then for each label {@link #SEPARATOR} and the value, nothing for none.
 */
public final class LabelSets {

  /** What no key and no value has: they are free of control characters. */
  static final byte SEPARATOR = 0x1F;

  /** The longest set. */
  public static final int MAX_LENGTH =
      KeyRules.MAX_LENGTH + LabelRules.MAX_LABELS * (1 + LabelRules.MAX_LENGTH);

  /** How many sets a key has at most before storage format 3. */
  static final int MAX_OF_KEY = 1_000;

  private static final int SPARSE_RATIO = 32;

  private final KeyTable keys;

  /** What comes behind the key in a set; only such combinations as some set has. */
  private KeyTable combinations = new KeyTable("");

  private final List<LabelValues> labels;
  private LabelSetStore store = new LabelSetStore();
  private LabelSetIndex index = new LabelSetIndex(store);
  private int size;

  /** Whether sets came from pieces of a snapshot that refer to them by slot. */
  private boolean positional;

  /** For each slot of a key the set that it got last, plus one, and how many it has. */
  private int[] ofKeys = new int[16];

  /** Keeps the compiler from leaving out reads whose values nobody needs. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  /**
   * No sets.
   *
   * @param keys of the namespace
   * @param labels how many the metric has
   */
  LabelSets(KeyTable keys, int labels) {
    this.keys = keys;
    this.labels = new ArrayList<>(Stream.generate(LabelValues::new).limit(labels).toList());
  }

  /** How many sets there are; their slots are below. */
  public int size() {
    return size;
  }

  /** How many combinations of values there are; their numbers are below. */
  int combinations() {
    return combinations.size();
  }

  /** The slot of the key that a set is of. */
  int keySlot(int set) {
    return store.keySlot(set);
  }

  /** The number of the combination of values that a set has. */
  int combination(int set) {
    return store.combination(set);
  }

  /** The set that a key got last, or {@link KeyTable#NO_SLOT}. */
  int latestOf(int keySlot) {
    return latestOf(ofKeys, keySlot);
  }

  private static int latestOf(int[] ofKeys, int keySlot) {
    return 2 * keySlot < ofKeys.length ? ofKeys[2 * keySlot] - 1 : KeyTable.NO_SLOT;
  }

  /** The sets of a key. */
  public IntStream setsOf(int keySlot) {
    return IntStream.iterate(latestOf(keySlot), set -> set != KeyTable.NO_SLOT, store::before);
  }

  private int sizeOf(int keySlot) {
    return 2 * keySlot < ofKeys.length ? ofKeys[2 * keySlot + 1] : 0;
  }

  /** What all of it takes, about. */
  long bytes() {
    return combinations.bytes()
        + store.bytes(size)
        + index.bytes()
        + (long) ofKeys.length * Integer.BYTES
        + labels.stream().mapToLong(LabelValues::bytes).sum();
  }

  /**
   * The number of a combination of values, or {@link KeyTable#NO_SLOT} if no set has it.
   *
   * @param values what comes behind the key in a set
   */
  int combinationOf(byte[] values) {
    return combinations.slotOf(values);
  }

  /**
   * As {@link LabelSetIndex#guess}, and reads what {@link #slotOfAdded} will look at.
   *
   * @param keySlots from {@code from} on, those of which the hashes are
   */
  void guess(int[] keySlots, int from, long[] hashes, int[] guesses, int count) {
    index.guess(hashes, guesses, count);
    int sum = 0;
    for (int i = 0; i < count; i++) {
      // Only who adds a set looks at what its key has.
      sum += latestOf(guesses[i] == KeyTable.NO_SLOT ? keySlots[from + i] : 0);
    }
    touched = sum;
  }

  /** Whether the guess for a key and a combination is right. */
  boolean isRight(int guess, int keySlot, int combination) {
    return index.isRight(guess, keySlot, combination);
  }

  /**
   * The number of a combination of values, which is added if it is new and there is room for a set
   * of a key with it.
   *
   * @return {@link KeyTable#NO_SLOT} if there is none: the key has too many sets, or a label too
   *     many values
   */
  int combinationOfAdded(int keySlot, byte[] values) {
    int known = combinationOf(values);
    return known != KeyTable.NO_SLOT || !hasRoomFor(keySlot, values)
        ? known
        : addCombination(values);
  }

  /**
   * The slot of a set, which is added if it is new and there is room.
   *
   * @return {@link KeyTable#NO_SLOT} if the key has too many
   */
  int slotOfAdded(int keySlot, int combination) {
    return sizeOf(keySlot) < MAX_OF_KEY
        ? add(keySlot, combination)
        : index.find(keySlot, combination);
  }

  /** Whether a key can have another set, and the labels these values. */
  private boolean hasRoomFor(int keySlot, byte[] values) {
    if (sizeOf(keySlot) >= MAX_OF_KEY) {
      return false;
    }
    String[] texts = texts(values);
    for (int label = 0; label < texts.length; label++) {
      if (!labels.get(label).takes(texts[label])) {
        return false;
      }
    }
    return true;
  }

  private int addCombination(byte[] values) {
    String[] texts = texts(values);
    int combination = combinations.slotOfAdded(values, 0, values.length);
    for (int label = 0; label < texts.length; label++) {
      labels.get(label).put(combination, texts[label]);
    }
    return combination;
  }

  /**
   * The number of a combination of values, which is added if it is new, whatever the limits.
   *
   * @throws IllegalArgumentException if it does not have one value for each label
   */
  public int restoreCombination(byte[] values) {
    int known = combinationOf(values);
    return known == KeyTable.NO_SLOT ? addCombination(values) : known;
  }

  /** Appends a label, for which no combination has a value. Combinations keep their numbers. */
  void addLabel() {
    KeyTable shorter = combinations;
    combinations = new KeyTable("");
    labels.add(new LabelValues());
    for (int number = 0; number < shorter.size(); number++) {
      addCombination(Bytes.concat(shorter.key(number), new byte[] {SEPARATOR}));
    }
  }

  /** Whether a day has had all values of a combination. */
  boolean isAdmitted(int[][] day, int combination) {
    for (int label = 0; label < day.length; label++) {
      if (!DailyLabelLimits.has(day, label, labels.get(label).of(combination))) {
        return false;
      }
    }
    return true;
  }

  /** Counts values against the limits of a day; their combination, or NO_SLOT without room. */
  int admit(int[][] day, byte[] values) {
    String[] texts = texts(values);
    for (int label = 0; label < texts.length; label++) {
      Integer number = labels.get(label).numberOf(texts[label]);
      boolean known = number != null && DailyLabelLimits.has(day, label, number);
      if (!known && !DailyLabelLimits.hasRoom(day, label)) {
        return KeyTable.NO_SLOT;
      }
    }
    int combination = restoreCombination(values);
    for (int label = 0; label < texts.length; label++) {
      DailyLabelLimits.add(day, label, labels.get(label).of(combination));
    }
    return combination;
  }

  /** The slot of a set, or {@link KeyTable#NO_SLOT}. */
  int find(int keySlot, int combination) {
    return index.find(keySlot, combination);
  }

  /** Whether later pieces of a restore may refer to sets by slot, so that they must stay. */
  public boolean isPositional() {
    return positional;
  }

  /** The heap that {@link #clear} hands over to frozen layers or frees. */
  long clearableBytes() {
    return size == 0
        ? 0
        : store.bytes(size)
            + index.bytes()
            + Integer.BYTES * (isSparse() ? 2L * size : ofKeys.length);
  }

  /** Whether so few keys have sets that a cleared store must not retain the array of all keys. */
  private boolean isSparse() {
    return size < ofKeys.length / SPARSE_RATIO;
  }

  /** Removes all sets, and returns what their slots stood for. */
  LabelSetStore clear() {
    LabelSetStore cleared = store.closed(isSparse() ? takeSparseLatest() : takeLatest());
    store = new LabelSetStore();
    index = new LabelSetIndex(store);
    size = 0;
    return cleared;
  }

  private IntUnaryOperator takeLatest() {
    int[] byKey = ofKeys;
    ofKeys = new int[byKey.length];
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
      Arrays.fill(ofKeys, 2 * keySlot, 2 * keySlot + 2, 0);
    }
    return keySlot -> {
      int found = Arrays.binarySearch(keySlots, keySlot);
      return found < 0 ? KeyTable.NO_SLOT : latest[found];
    };
  }

  /** The slot of a set, which is added if it is new, whatever the limits. */
  public int add(int keySlot, int combination) {
    int set = size;
    int known = index.putIfAbsent(keySlot, combination, set);
    if (known != KeyTable.NO_SLOT) {
      return known;
    }
    store.append(set, keySlot, combination, latestOf(keySlot));
    if (2 * keySlot >= ofKeys.length) {
      ofKeys = Arrays.copyOf(ofKeys, 2 * (keySlot + keySlot / 2 + 1));
    }
    ofKeys[2 * keySlot] = set + 1;
    ofKeys[2 * keySlot + 1]++;
    size++;
    return set;
  }

  /**
   * Whether a set is new and would be added.
   *
   * @param keySlot of a key that is here
   * @param values what comes behind the key in the set
   */
  boolean wouldAdd(int keySlot, byte[] values) {
    int combination = combinationOf(values);
    return (combination == KeyTable.NO_SLOT || index.find(keySlot, combination) == KeyTable.NO_SLOT)
        && hasRoomFor(keySlot, values);
  }

  /**
   * Adds a set that a snapshot has, whatever room there is.
   *
   * @throws IllegalArgumentException if it is here, or is of an unknown key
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

  /** The values of the labels in what comes behind the key in a set. */
  private String[] texts(byte[] values) {
    String[] texts = new String[labels.size()];
    int at = 0;
    for (int label = 0; label < texts.length; label++) {
      require(at < values.length, "the snapshot has a set with too few labels");
      int end = partEnd(values, at + 1, values.length);
      texts[label] = new String(values, at + 1, end - at - 1, StandardCharsets.UTF_8);
      at = end;
    }
    require(at == values.length, "the snapshot has a set with too many labels");
    return texts;
  }

  /** Where the key or value ends that begins at an offset. */
  public static int partEnd(byte[] bytes, int offset, int end) {
    int at = offset;
    while (at < end && bytes[at] != SEPARATOR) {
      at++;
    }
    return at;
  }

  /** The sets that are here now, to be read while others are added, also on another thread. */
  public Frozen frozen() {
    return new Frozen(
        keys.frozenKeys(), combinations.frozenKeys(), combinations.size(), store.frozen(), size);
  }

  /**
   * Sets that stay as they are.
   *
   * @param size how many there are
   */
  public record Frozen(
      KeyStore keys, KeyStore combinations, int combinationCount, LabelSetStore store, int size) {

    /**
     * Copies a set to the start of an array.
     *
     * @param to at least as long as any set
     * @return the set's length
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

  /** What comes behind the key in the sets of a combination. */
  byte[] values(int combination) {
    return combinations.key(combination);
  }

  /** The value of a label, by its index, in what comes behind the key in a set. */
  static String value(byte[] values, int label) {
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
