package org.tallyring.shardserver.engine.counts;

import java.util.List;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.HistoryReads;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/** The estimates of a bucket that has a summary and layers, by key slot, for one query. */
public record LayeredSummary(Summary head, List<Layer> layers, HistoryReads reads)
    implements SlotCounts {

  private record Lookup(List<Layer> layers, int slot) {}

  @Override
  public long get(int slot) {
    long count = head.get(slot);
    if (count == 0 && reads.prefersScan(layers)) {
      return scanned().get(slot);
    }
    return count != 0
        ? count
        : reads.get(
            new Lookup(layers, slot),
            () ->
                SketchCell.find(layers, CellCursor.cellOf(slot, 0)).map(head::estimate).orElse(0L),
            0L);
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    CountSum all = new CountSum();
    scanned()
        .forEach(Long.MIN_VALUE, (slot, count) -> all.add(slot, head.get(slot) == 0 ? count : 0));
    head.addTo(all, 1);
    return all.forEach(lowest, consumer);
  }

  private CountSum scanned() {
    return reads.get(layers, this::scan, new CountSum());
  }

  private CountSum scan() {
    CountSum stored = new CountSum();
    for (CellCursor cells = CellCursor.sumOf(layers);
        cells.next() && cells.slot() != SketchCell.BY_NAME; ) {
      stored.add(cells.slot(), head.estimate(cells.sketch()));
    }
    return stored;
  }
}
