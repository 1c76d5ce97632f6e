package org.tallyring.shardserver.engine.state;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.ReceivedLabels;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.DistinctCounts;
import org.tallyring.shardserver.engine.counts.LayeredCounts;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.LayerSum;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.WindowLevel;

/**
 * The counts of one metric by the values of its labels: a key counts here once more, in the same
 * buckets, for each set of values. So all that is said of buckets holds for these too: retention,
 * spans, late increments.
 *
 * <p>What there is no room for counts in the metric itself and not here. Questions say how much
 * that is, and so it always adds up.
 */
public final class LabelledCounts {

  /** Corrections of final windows are told of once, by the metric itself. */
  private static final long NEVER_FINAL_MILLIS = Long.MAX_VALUE / 2;

  private record ByCombination(LayerSum layers, int keySlot) {}

  private List<String> labels;
  private final LabelSets sets;

  private final MetricCounts counts;
  private final History history;
  private final DailyLabelLimits limits;

  /** Whose numbers {@link #combinations} and {@link #values} go by. */
  private @Nullable ReceivedLabels received;

  /** By the number of received labels their combination, or NO_SLOT if no set has had it so far. */
  private int[] combinations = {};

  /** Scratch: for each row what {@link #combinations} said before any was added. */
  private final int[] combinationOf = new int[RowBlock.CAPACITY];

  /** By the same number what comes behind the key in a set, while it is needed. */
  private byte[] @Nullable [] values = {};

  /**
   * Nothing counted.
   *
   * @param labels the names
   * @param keys of the namespace
   * @param metric whose counts these are
   * @param buckets for them
   */
  LabelledCounts(
      List<String> labels,
      KeyTable keys,
      MetricCounts metric,
      MetricBuckets buckets,
      History history) {
    this.history = history;
    this.limits = new DailyLabelLimits(labels.size());
    this.labels = List.copyOf(labels);
    this.sets = new LabelSets(keys, labels.size());

    // Nobody asks for these by key: the slots are those of the sets.
    this.counts = new MetricCounts("", metric.name(), new KeyTable(""), buckets, metric.strategy());
    counts.belongTo(metric);
  }

  /** The names of the labels. */
  public List<String> labels() {
    return labels;
  }

  public LabelSets sets() {
    return sets;
  }

  /** The counts by the slots of the sets. */
  public MetricCounts counts() {
    return counts;
  }

  /** The values that count against the daily limits. */
  public DailyLabelLimits limits() {
    return limits;
  }

  /** Drops buckets and daily limits before the retention cutoffs. */
  void retire() {
    counts.buckets().retire();
    limits.retire(counts.buckets().edge(WindowLevel.DAY));
  }

  /** The heap that {@link #freeze} would move into layers or free. */
  long freezableBytes() {
    return sets.clearableBytes() + counts.buckets().freezableBytes(level -> Long.MAX_VALUE);
  }

  /**
   * Turns the heads of all buckets into layers, open ones included: there are far more sets than
   * keys, so even the all-time counts would outgrow the heap.
   */
  void freeze() {
    counts.freeze(level -> Long.MAX_VALUE, history, sets.clear());
  }

  /** Removes the counts of some keys. */
  void remove(BitSet keySlots, Deletions deletions) {
    BitSet ofKeys = new BitSet();
    keySlots.stream().flatMap(sets::setsOf).forEach(ofKeys::set);
    counts.remove(ofKeys, deletions);
  }

  /** Takes a list of labels that continues the present one. Old counts have no new value. */
  void extend(List<String> longer) {
    for (int label = labels.size(); label < longer.size(); label++) {
      sets.addLabel();
      limits.addLabel();
    }
    labels = List.copyOf(longer);
    received = null;
    combinations = new int[0];
    values = new byte[0][];
  }

  /** Starts with the counts of a metric that had no labels, all without values. */
  void adopt(MetricCounts plain) {
    byte[] noValues = new byte[labels.size()];
    Arrays.fill(noValues, LabelSets.SEPARATOR);
    // The first combination gets the number 0, which the cells of a metric's own layers have.
    int combination = sets.restoreCombination(noValues);
    counts.buckets().restoreFinestFrom(plain.buckets().finestFromMillis());
    for (BucketCounts from : plain.buckets().sorted()) {
      BucketCounts to =
          Objects.requireNonNull(counts.buckets().forWriting(from.level(), from.startMillis()));
      if (from.counts() instanceof DistinctCounts users) {
        DistinctCounts sketches = to.distinct(users.log2Registers());
        users.forEachSketch(
            (slot, sketch) -> sketches.restore(sets.add(slot, combination), sketch.copy()));
      } else {
        to.shareCountsOf(from, history);
      }
    }
  }

  /** The count of a set, as {@link #setOf} returns it, in a bucket. Blocks. */
  public long count(BucketCounts bucket, KeyTable keys, byte[] set) {
    int keyEnd = LabelSets.partEnd(set, 0, set.length);
    int keySlot = keys.slotOf(set, 0, keyEnd);
    int combination = sets.combinationOf(Arrays.copyOfRange(set, keyEnd, set.length));
    if (keySlot == KeyTable.NO_SLOT || combination == KeyTable.NO_SLOT) {
      return 0;
    }
    LayeredCounts layered = LayeredCounts.of(List.of(bucket.counts()));
    long[] stored = byCombination(layered, keySlot);
    int slot = sets.find(keySlot, combination);
    return stored[combination] + (slot == KeyTable.NO_SLOT ? 0 : layered.heads().get(0).get(slot));
  }

  /** What sets and counts take in memory, about. */
  public StateSize size() {
    return counts.size().plus(new StateSize(sets.bytes() + limits.bytes(), 0));
  }

  /**
   * Adds rows as {@link MetricCounts#add} does.
   *
   * @param columns of the batch
   * @param scratch for the same rows with sets in place of keys
   * @param events where nothing is told
   */
  void add(
      long batch,
      long acceptedAtMillis,
      BatchColumns columns,
      RowBlock rows,
      int from,
      int to,
      RowBlock scratch,
      EventLog events) {
    receive(columns);
    int count = to - from;
    for (int i = 0; i < count; i++) {
      int row = from + i;
      combinationOf[i] = combination(columns, rows.labels(row));
      scratch.hashes[i] = LabelSetIndex.hash(rows.slots[row], combinationOf[i]);
    }
    sets.guess(rows.slots, from, scratch.hashes, scratch.slots, count);
    scratch.clear();
    // The rows lie in one bucket of the base resolution, and so in one day.
    int[] @Nullable [] day =
        history.isEnabled()
            ? limits.day(counts.buckets().width().start(WindowLevel.DAY, rows.timesMillis[from]))
            : null;
    for (int i = 0; i < count; i++) {
      int row = from + i;
      if (counts.countsUsers() && !rows.addsUser(row)) {
        // A set without a sketch would be in no snapshot.
        continue;
      }
      int set = scratch.slots[i];
      if (day != null) {
        set = setWithin(day, columns, rows.slots[row], rows.labels(row), set);
      } else if (!sets.isRight(set, rows.slots[row], combinationOf[i])) {
        set = setOfAdded(columns, rows.slots[row], rows.labels(row));
      }
      if (set != KeyTable.NO_SLOT) {
        // Never ahead of the guesses.
        scratch.append(rows, row, set);
      }
    }
    if (scratch.size > 0) {
      counts.moveTo(rows.timesMillis[from]);
      counts.add(batch, acceptedAtMillis, NEVER_FINAL_MILLIS, scratch, 0, scratch.size, events);
    }
  }

  /** Makes room for what is found out about the labels of a batch. */
  private void receive(BatchColumns columns) {
    ReceivedLabels labelsOfBatch = columns.receivedLabels();
    if (received != labelsOfBatch) {
      received = labelsOfBatch;
      combinations = new int[0];
      values = new byte[0][];
    }
    int known = combinations.length;
    int needed = labelsOfBatch == null ? 1 : labelsOfBatch.size();
    if (needed > known) {
      combinations = Arrays.copyOf(combinations, needed + needed / 2);
      Arrays.fill(combinations, known, combinations.length, KeyTable.NO_SLOT);
      values = Arrays.copyOf(values, combinations.length);
    }
  }

  /** The combination of values of received labels, or NO_SLOT if no set has it yet. */
  private int combination(BatchColumns columns, int number) {
    if (combinations[number] == KeyTable.NO_SLOT) {
      combinations[number] = sets.combinationOf(values(columns, number));
      if (combinations[number] != KeyTable.NO_SLOT) {
        values[number] = null;
      }
    }
    return combinations[number];
  }

  /** The slot of the set of a key and received labels, or NO_SLOT if there is no room for it. */
  private int setOfAdded(BatchColumns columns, int keySlot, int number) {
    int combination = combination(columns, number);
    if (combination == KeyTable.NO_SLOT) {
      combination = sets.combinationOfAdded(keySlot, values(columns, number));
    }
    return combination == KeyTable.NO_SLOT
        ? KeyTable.NO_SLOT
        : sets.slotOfAdded(keySlot, combination);
  }

  /** As {@link #setOfAdded}, under the limits of a day. */
  private int setWithin(int[][] day, BatchColumns columns, int keySlot, int number, int guess) {
    int combination = combination(columns, number);
    if (combination == KeyTable.NO_SLOT || !sets.isAdmitted(day, combination)) {
      combination = sets.admit(day, values(columns, number));
    }
    if (combination == KeyTable.NO_SLOT) {
      return KeyTable.NO_SLOT;
    }
    return sets.isRight(guess, keySlot, combination) ? guess : sets.add(keySlot, combination);
  }

  /** What comes behind the key in the set of a row with some received labels. */
  private byte[] values(BatchColumns columns, int number) {
    byte[] known = values[number];
    if (known == null) {
      known = valuesOf(columns, number);
      values[number] = known;
    }
    return known;
  }

  byte[] valuesOf(BatchColumns columns, int number) {
    ReceivedLabels labelsOfBatch = columns.receivedLabels();
    Map<String, String> given =
        number == ReceivedLabels.NONE || labelsOfBatch == null
            ? Map.of()
            : labelsOfBatch.values(number);
    ByteArrayOutputStream values = new ByteArrayOutputStream();
    for (String label : labels) {
      String value = given.getOrDefault(label, "");
      values.write(LabelSets.SEPARATOR);
      if (!LabelRules.isNone(value)) {
        values.writeBytes(value.getBytes(StandardCharsets.UTF_8));
      }
    }
    return values.toByteArray();
  }

  /** The combination of a batch's labels, by their number; NO_SLOT if no set has it yet. */
  int knownCombination(BatchColumns columns, int number) {
    receive(columns);
    return combination(columns, number);
  }

  /** The set of a row, as a snapshot has it. */
  public byte[] setOf(byte[] key, BatchColumns columns, int row) {
    byte[] ofRow = valuesOf(columns, columns.labels(row));
    byte[] set = Arrays.copyOf(key, key.length + ofRow.length);
    System.arraycopy(ofRow, 0, set, key.length, ofRow.length);
    return set;
  }

  /** Whether a row of a key that is here would need memory for a set. */
  public boolean wouldAddSet(int keySlot, BatchColumns columns, int row) {
    byte[] ofRow = valuesOf(columns, columns.labels(row));
    if (!history.isEnabled()) {
      return sets.wouldAdd(keySlot, ofRow);
    }
    // A flush frees the sets of exact counts, but neither combinations nor sketches.
    int combination = sets.combinationOf(ofRow);
    return combination == KeyTable.NO_SLOT
        || (counts.countsUsers() && sets.find(keySlot, combination) == KeyTable.NO_SLOT);
  }

  /** The sums of the layers by combination, for one key. */
  private long[] byCombination(LayeredCounts layered, int keySlot) {
    LayerSum layers = layered.layers();
    int size = sets.combinations();
    Supplier<long[]> task =
        () -> {
          long[] sums = new long[size];
          layers.forEachOf(keySlot, (slot, combination, count) -> sums[combination] += count);
          return sums;
        };
    return layered.reads().get(new ByCombination(layers, keySlot), task, new long[0]);
  }
}
