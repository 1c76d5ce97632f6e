package org.tallyring.shardserver.engine.slot;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.shardserver.engine.layer.HistoryReads;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerSum;

/**
 * The sum of mutable heads and immutable layers, for one query. Layers are read through {@link
 * HistoryReads}, so a query can defer the I/O to another thread.
 *
 * <p>Labelled counts index their heads by label set and their layers by key. Read them through
 * {@link #heads} and {@link #layers}, not as {@link SlotCounts}.
 */
public final class LayeredCounts implements SlotCounts {

  private record Lookup(LayerSum layers, int slot) {}

  private final List<SlotCounts> heads;
  private final LayerSum layers;
  private final HistoryReads reads;

  public LayeredCounts(List<SlotCounts> heads, LayerSum layers, HistoryReads reads) {
    this.heads = heads;
    this.layers = layers;
    this.reads = reads;
  }

  public static LayeredCounts of(List<SlotCounts> parts) {
    List<SlotCounts> heads = new ArrayList<>();
    List<Layer> added = new ArrayList<>();
    List<Layer> subtracted = new ArrayList<>();
    HistoryReads reads = HistoryReads.DIRECT;
    for (SlotCounts part : parts) {
      if (part instanceof LayeredCounts layered) {
        heads.addAll(layered.heads);
        added.addAll(layered.layers.added());
        subtracted.addAll(layered.layers.subtracted());
        reads = layered.reads;
      } else {
        heads.add(part);
      }
    }
    return new LayeredCounts(heads, new LayerSum(added, subtracted), reads);
  }

  /** Merges the parts into one if any has layers, so that all layers share one scratch sum. */
  public static List<SlotCounts> combine(List<SlotCounts> parts) {
    return parts.size() > 1 && parts.stream().anyMatch(LayeredCounts.class::isInstance)
        ? List.of(of(parts))
        : parts;
  }

  public LayeredCounts negated() {
    return new LayeredCounts(
        heads.stream().<SlotCounts>map(NegatedCounts::new).toList(),
        new LayerSum(/* added= */ layers.subtracted(), /* subtracted= */ layers.added()),
        reads);
  }

  public List<SlotCounts> heads() {
    return heads;
  }

  public LayerSum layers() {
    return layers;
  }

  /** How the layers must be read. */
  public HistoryReads reads() {
    return reads;
  }

  @Override
  public long get(int slot) {
    long count =
        reads.prefersScan(layers)
            ? scanned().get(slot)
            : reads.get(new Lookup(layers, slot), () -> lookUp(layers, slot), 0L);
    for (SlotCounts head : heads) {
      count += head.get(slot);
    }
    return count;
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    CountSum sum = new CountSum();
    addTo(sum, 1);
    return sum.forEach(lowest, consumer);
  }

  @Override
  public void addTo(CountSum sum, int sign) {
    scanned().addTo(sum, sign);
    heads.forEach(head -> head.addTo(sum, sign));
  }

  private CountSum scanned() {
    return reads.get(layers, () -> scan(layers), new CountSum());
  }

  private static CountSum scan(LayerSum layers) {
    CountSum sum = new CountSum();
    layers.forEach((slot, combination, count) -> sum.add(slot, count));
    return sum;
  }

  private static long lookUp(LayerSum layers, int slot) {
    long[] sum = {0};
    layers.forEachOf(slot, (same, combination, count) -> sum[0] += count);
    return sum[0];
  }
}
