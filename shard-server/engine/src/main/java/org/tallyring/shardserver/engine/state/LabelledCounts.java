package org.tallyring.shardserver.engine.state;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.ReceivedLabels;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.ValueCells;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.DailyLabelLimits;
import org.tallyring.shardserver.engine.label.LabelSetIndex;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.LabelOverflow;
import org.tallyring.shardserver.engine.layer.LayerSum;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.strategy.CellStrategy;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.WindowLevel;

/**
 * The counts of one metric by label values. Each increment is counted a second time here, under its
 * {@linkplain LabelSets label set}, in buckets with the same retention, spans and handling of late
 * increments.
 *
 * <p>A value over its label's limit counts as {@link LabelRules#UNKNOWN}. Before storage format 11,
 * its increment counts only in the metric itself. Queries report both, so a breakdown always adds
 * up to the total.
 */
public final class LabelledCounts {

  /**
   * A lateness that keeps windows from becoming final here: only the metric reports corrections.
   */
  public static final long NEVER_FINAL_MILLIS = Long.MAX_VALUE / 2;

  private record ByCombination(LayerSum layers, int keySlot) {}

  private List<String> labels;
  private final LabelSets sets;

  private final MetricCounts metric;
  private final MetricCounts counts;
  private final History history;
  private final DailyLabelLimits limits;

  /** The received labels whose numbers index {@link #combinations} and {@link #values}. */
  private @Nullable ReceivedLabels received;

  /** Caches the combination of each received label entry; NO_SLOT if it is not known yet. */
  private int[] combinations = {};

  /** Scratch: each row's combination before any row of the run was added. */
  private final int[] combinationOf = new int[RowBlock.CAPACITY];

  /** Caches the encoded values of each received label entry until its combination is known. */
  private byte[] @Nullable [] values = {};

  /** The buckets are for the counts by label, separate from those of {@code metric}. */
  LabelledCounts(
      List<String> labels,
      KeyTable keys,
      MetricCounts metric,
      MetricBuckets buckets,
      History history) {
    this.history = history;
    this.metric = metric;
    this.limits = new DailyLabelLimits(labels.size());
    this.labels = List.copyOf(labels);
    this.sets = new LabelSets(keys, labels.size());

    // The key table is unused, because these slots are those of label sets.
    this.counts =
        new MetricCounts("", metric.name(), new KeyTable(""), buckets, metric.strategy(), history);
    counts.setPrimary(metric, sets);
  }

  public List<String> labels() {
    return labels;
  }

  public LabelSets sets() {
    return sets;
  }

  /** The counts, indexed by set slot. */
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
  public long freezableBytes(ToLongFunction<WindowLevel> closed) {
    return counts.cellStrategy() != null
        ? counts.buckets().flushing().freezableBytes(closed, history)
        : sets.clearableBytes()
            + counts.buckets().flushing().freezableBytes(level -> Long.MAX_VALUE, history);
  }

  /**
   * Turns the heads of all buckets into layers, open ones included: there are far more sets than
   * keys, so even the all-time counts would outgrow the heap. Sketches of open buckets stay, with
   * their sets, because the next event would have to read them back.
   *
   * @param closed for each level, the latest end of a bucket that is closed
   */
  public void freeze(ToLongFunction<WindowLevel> closed) {
    if (counts.cellStrategy() != null) {
      counts.freeze(closed, history, sets.frozen().store());
    } else {
      counts.freeze(level -> Long.MAX_VALUE, history, sets.clear());
    }
  }

  /** Removes the counts of some keys. */
  public void remove(BitSet keySlots, Deletions deletions) {
    BitSet setSlots = new BitSet();
    keySlots.stream().flatMap(sets::setsOf).forEach(setSlots::set);
    counts.remove(setSlots, keySlots, deletions);
  }

  /**
   * Appends the new labels of a list that starts with the current ones. Old counts lack their
   * values.
   */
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

  /** Takes over the counts of a metric that had no labels, with all values absent. */
  void adopt(MetricCounts plain) {
    byte[] noValues = new byte[labels.size()];
    Arrays.fill(noValues, LabelSets.SEPARATOR);
    // The first combination has the number 0, as do the cells in the metric's own layers.
    int combination = sets.restoreCombination(noValues);
    counts.buckets().restoreFinestFrom(plain.buckets().finestFromMillis());
    counts.buckets().fillFrom(plain.buckets(), (from, to) -> adopt(from, to, combination));
  }

  private void adopt(BucketCounts from, BucketCounts to, int combination) {
    if (counts.strategy() instanceof CellStrategy strategy) {
      CellStrategy.Cells target = strategy.cells(to);
      strategy
          .cells(from)
          .forEachCell((cell, slot) -> target.put(sets.add(slot, combination), cell.get()));
      to.shareLayersOf(from);
    } else if (!history.isPaging() || !from.isSmall()) {
      // This makes a layer, which keeps a bucket out of the pages.
      to.shareCountsOf(from, history);
    } else if (counts.keepsValues()) {
      ValueCells values = to.exact().values(counts.valueRule());
      from.exact()
          .visitHeadValues(
              null,
              (slot, value, time, order) ->
                  values.offer(sets.add(slot, combination), value, time, order));
    } else {
      from.counts().forEachRising((slot, count) -> to.addOne(sets.add(slot, combination), count));
    }
  }

  /** The count in a bucket of a set encoded by {@link #setOf}. May block on history files. */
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

  /** The approximate heap size of sets and counts. */
  public StateSize size() {
    return counts.size().plus(new StateSize(sets.bytes() + limits.bytes(), 0));
  }

  /**
   * Adds rows as {@link MetricWriter#add} does.
   *
   * @param scratch receives the same rows with set slots instead of key slots
   * @param events a log that is never read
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
    prepareCaches(columns);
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
    CellStrategy cellStrategy = counts.cellStrategy();
    ChangeLog changes = metric.revisions().changes();
    for (int i = 0; i < count; i++) {
      int row = from + i;
      if (cellStrategy != null && !cellStrategy.counts(rows, row)) {
        // Snapshots cannot hold a set without a cell.
        continue;
      }
      int set = scratch.slots[i];
      if (day != null) {
        set =
            setWithinDailyLimits(
                day, columns, rows.slots[row], rows.labels(row), set, acceptedAtMillis);
      } else if (!sets.isMatch(set, rows.slots[row], combinationOf[i])) {
        set = setOfAdded(columns, rows.slots[row], rows.labels(row));
      }
      if (set != KeyTable.NO_SLOT) {
        // Writes at an index of at most i, so it overwrites no unread guess.
        scratch.append(rows, row, set);
      }
      if (changes != null) {
        combinationOf[i] = set == KeyTable.NO_SLOT ? KeyTable.NO_SLOT : sets.combination(set);
      }
    }
    if (changes != null) {
      changes.setCombinations(combinationOf, count);
      if (scratch.size < count && cellStrategy == null) {
        // Only a scan shows what an increment without its labels means for a result.
        metric.revisions().dropViews();
      }
    }
    if (scratch.size > 0) {
      counts.writer().moveTo(rows.timesMillis[from]);
      counts
          .writer()
          .add(batch, acceptedAtMillis, NEVER_FINAL_MILLIS, scratch, 0, scratch.size, events);
    }
  }

  /** Sizes the caches for a batch's labels, and resets them if the numbering has changed. */
  private void prepareCaches(BatchColumns columns) {
    ReceivedLabels batchLabels = columns.receivedLabels();
    if (received != batchLabels) {
      received = batchLabels;
      combinations = new int[0];
      values = new byte[0][];
    }
    int known = combinations.length;
    int needed = batchLabels == null ? 1 : batchLabels.size();
    if (needed > known) {
      combinations = Arrays.copyOf(combinations, needed + needed / 2);
      Arrays.fill(combinations, known, combinations.length, KeyTable.NO_SLOT);
      values = Arrays.copyOf(values, combinations.length);
    }
  }

  /** The combination of a received label entry, or NO_SLOT if it is unknown. */
  private int combination(BatchColumns columns, int number) {
    if (combinations[number] == KeyTable.NO_SLOT) {
      combinations[number] = sets.combinationOf(values(columns, number));
      if (combinations[number] != KeyTable.NO_SLOT) {
        values[number] = null;
      }
    }
    return combinations[number];
  }

  /**
   * The set of a key and a received label entry, added if new; NO_SLOT if it is over the limits.
   */
  private int setOfAdded(BatchColumns columns, int keySlot, int number) {
    int combination = combination(columns, number);
    if (combination == KeyTable.NO_SLOT) {
      combination = sets.combinationOfAdded(keySlot, values(columns, number));
    }
    return combination == KeyTable.NO_SLOT
        ? KeyTable.NO_SLOT
        : sets.slotOfAdded(keySlot, combination);
  }

  /** As {@link #setOfAdded}, under the daily limits. */
  private int setWithinDailyLimits(
      int[][] day,
      BatchColumns columns,
      int keySlot,
      int number,
      int guess,
      long acceptedAtMillis) {
    boolean separate = history.has(Feature.SEPARATE_LABEL_LIMITS);
    int combination = combination(columns, number);
    if (combination == KeyTable.NO_SLOT || !sets.isAdmitted(day, combination, separate)) {
      IntConsumer overflowed =
          label ->
              history.noteOverflow(
                  new LabelOverflow(
                      metric.namespace(), metric.name(), labels.get(label), acceptedAtMillis));
      combination = sets.admit(limits, day, values(columns, number), separate, overflowed);
    }
    if (combination == KeyTable.NO_SLOT) {
      return KeyTable.NO_SLOT;
    }
    return sets.isMatch(guess, keySlot, combination) ? guess : sets.add(keySlot, combination);
  }

  /** The encoded values of a received label entry, cached. */
  private byte[] values(BatchColumns columns, int number) {
    byte[] known = values[number];
    if (known == null) {
      known = valuesOf(columns, number);
      values[number] = known;
    }
    return known;
  }

  byte[] valuesOf(BatchColumns columns, int number) {
    ReceivedLabels batchLabels = columns.receivedLabels();
    Map<String, String> given =
        number == ReceivedLabels.NONE || batchLabels == null
            ? Map.of()
            : batchLabels.values(number);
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

  /** The combination of a received label entry, or NO_SLOT if it is unknown. */
  int knownCombination(BatchColumns columns, int number) {
    prepareCaches(columns);
    return combination(columns, number);
  }

  /** The set of a row, encoded as in a snapshot. */
  public byte[] setOf(byte[] key, BatchColumns columns, int row) {
    byte[] rowValues = valuesOf(columns, columns.labels(row));
    byte[] set = Arrays.copyOf(key, key.length + rowValues.length);
    System.arraycopy(rowValues, 0, set, key.length, rowValues.length);
    return set;
  }

  /** Whether a row of an existing key would allocate memory that a flush does not free. */
  public boolean wouldAddSet(int keySlot, BatchColumns columns, int row) {
    byte[] rowValues = valuesOf(columns, columns.labels(row));
    // A flush frees the sets of exact counts, but neither combinations nor all-time sketches.
    int combination = sets.combinationOf(rowValues);
    return combination == KeyTable.NO_SLOT
        || (counts.cellStrategy() != null && sets.find(keySlot, combination) == KeyTable.NO_SLOT);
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
