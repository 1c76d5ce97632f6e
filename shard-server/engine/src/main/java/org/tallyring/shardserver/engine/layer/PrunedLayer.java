package org.tallyring.shardserver.engine.layer;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.history.Blob;

/**
 * A view of a layer that hides the cells of keys deleted after it was written, so that a deletion
 * reads no file. The next flush rewrites the layer without those cells.
 */
public final class PrunedLayer implements Layer {

  /** A lookup decodes a whole block, so more than this many cost more than a scan. */
  private static final int MAX_LOOKUPS = 16;

  private final Layer base;
  private final int before;
  private final Deletions deletions;

  private PrunedLayer(Layer base, int before, Deletions deletions) {
    this.base = base;
    this.before = before;
    this.deletions = deletions;
  }

  /**
   * Applies deletions to a layer.
   *
   * @param before the number of deletions that the layer already reflects
   */
  public static Layer of(Layer layer, int before, Deletions deletions) {
    if (layer instanceof PrunedLayer pruned) {
      return new PrunedLayer(pruned.base, pruned.before, deletions);
    }
    return before == deletions.count() ? layer : new PrunedLayer(layer, before, deletions);
  }

  Layer base() {
    return base;
  }

  int before() {
    return before;
  }

  Deletions deletions() {
    return deletions;
  }

  private boolean hides(int slot) {
    return deletions.of(slot) > before;
  }

  private boolean hides(CellCursor cell) {
    return cell.slot() == SketchCell.BY_NAME
        ? deletions.of(cell.bytes) > before
        : hides(cell.slot());
  }

  /**
   * Whether the base layer has a cell of a deleted key. Blocks.
   *
   * @param slots the slots that this view hides
   */
  boolean hidesAny(int[] slots) {
    if (slots.length <= MAX_LOOKUPS && deletions.names().isEmpty()) {
      boolean[] found = {false};
      for (int i = 0; i < slots.length && !found[0]; i++) {
        base.forEachOf(slots[i], (slot, combination, count) -> found[0] = true);
      }
      return found[0];
    }
    for (CellCursor cells = base.cursor(); cells.next(); ) {
      if (hides(cells)) {
        return true;
      }
    }
    return false;
  }

  /** An upper bound. */
  @Override
  public long cells() {
    return base.cells();
  }

  @Override
  public long total() {
    return RunningTotal.UNKNOWN;
  }

  @Override
  public long heapBytes() {
    return base.heapBytes() + 24;
  }

  @Override
  public @Nullable LayerReference reference() {
    LayerReference stored = base.reference();
    return stored == null ? null : stored.toBuilder().setDeletionsBefore(before).build();
  }

  @Override
  public Layer copy() {
    return new PrunedLayer(base.copy(), before, deletions);
  }

  @Override
  public @Nullable Blob blob() {
    return base.blob();
  }

  @Override
  public void forEach(CellConsumer consumer) {
    base.forEach(
        new CellConsumer() {
          @Override
          public void accept(int slot, int combination, long count) {
            if (!hides(slot)) {
              consumer.accept(slot, combination, count);
            }
          }

          @Override
          public void acceptValue(int slot, int combination, long value, long time, long order) {
            if (!hides(slot)) {
              consumer.acceptValue(slot, combination, value, time, order);
            }
          }
        });
  }

  @Override
  public long generation() {
    return base.generation();
  }

  @Override
  public ValueRule rule() {
    return base.rule();
  }

  @Override
  public void forEachOf(int slot, CellConsumer consumer) {
    if (!hides(slot)) {
      base.forEachOf(slot, consumer);
    }
  }

  @Override
  public CellCursor cursor() {
    return visible(base.cursor());
  }

  @Override
  public CellCursor cursorFrom(long first) {
    return visible(base.cursorFrom(first));
  }

  private CellCursor visible(CellCursor all) {
    return new CellCursor() {
      @Override
      public boolean next() {
        while (all.next()) {
          if (!hides(all)) {
            cell = all.cell;
            bytes = all.bytes;
            set(all.count, all.timeMillis, all.order);
            return true;
          }
        }
        return false;
      }
    };
  }
}
