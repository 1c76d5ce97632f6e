package org.tallyring.query.scan;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.Sum;

/**
 * Follows each key of a range through the slices of a scan. A key is active where its count is
 * above 0.
 */
final class ActivityScan {

  private static final int NOT_YET = 0;
  private static final int BEFORE_THE_PERIOD = -1;

  private final Scan scan;
  private final List<ColumnReader> readers;
  private final IntPredicate selected;
  private final long[] scratch;

  ActivityScan(Scan scan, List<ColumnReader> readers, int keys, IntPredicate selected) {
    this.scan = scan;
    this.readers = readers;
    this.selected = selected;
    this.scratch = new long[keys];
  }

  /** For each slice in which keys were first active, how many of them were active from there on. */
  List<ScanGroup> cohorts() {
    int earlier = scan.plan().getEarlierSlices();
    int periods = scan.slices().size() - earlier;
    // By slot, the period of the first activity, counted from 1.
    int[] first = new int[scratch.length];
    Map<Integer, long[]> active = new TreeMap<>();
    for (int slice = 0; slice < scan.slices().size(); slice++) {
      int period = slice - earlier;
      forEachActive(
          0,
          slice,
          (slot, count) -> {
            if (first[slot] == NOT_YET) {
              first[slot] = period < 0 ? BEFORE_THE_PERIOD : period + 1;
            }
            if (first[slot] != BEFORE_THE_PERIOD) {
              int cohort = first[slot] - 1;
              active
                  .computeIfAbsent(cohort, added -> new long[periods - cohort])[period - cohort]++;
            }
          });
    }
    return active.entrySet().stream()
        .map(cohort ->
            group(cohort.getValue()).setId(GroupId.newBuilder().setSlice(cohort.getKey())).build())
        .toList();
  }

  /** How many keys may have reached each output column, and how many certainly did. */
  ScanGroup funnel() {
    FunnelProgress progress =
        new FunnelProgress(
            scan.plan().getColumnsList().subList(0, scan.plan().getOutputs()), scratch.length);
    int[] columns = progress.columns();
    for (int slice = 0; slice < scan.slices().size(); slice++) {
      for (int column : columns) {
        forEachActive(column, slice, (slot, count) -> progress.set(column, slot, count));
      }
      progress.endBucket();
    }
    return group(progress.reached()).build();
  }

  private void forEachActive(int column, int slice, GroupColumn.ActiveKeys consumer) {
    readers
        .get(column)
        .read(scan.slices().get(slice), GroupColumn.Mode.LIST)
        .forEachActive(
            scratch,
            (slot, count) -> {
              if (selected.test(slot)) {
                consumer.accept(slot, count);
              }
            });
  }

  private static ScanGroup.Builder group(long[] keys) {
    ScanGroup.Builder group = ScanGroup.newBuilder();
    for (long count : keys) {
      group.addSums(Sum.newBuilder().setCount(count));
    }
    return group;
  }
}
