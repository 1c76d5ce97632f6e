package org.tallyring.shardserver.engine.layer;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * A layer in a history file: encoded {@link CellBlock}s, then an index with the first slot and the
 * offset of each block, then optional {@link Subtotals}. Offsets are relative to the layer, so
 * compaction copies it as bytes.
 */
public final class StoredLayer implements Layer {

  private static final int INDEX_ENTRY_BYTES = 2 * Integer.BYTES;
  private static final int READ_BYTES = 256 << 10;

  private final HistoryFiles files;
  private final LayerReference reference;

  public StoredLayer(HistoryFiles files, LayerReference reference) {
    this.files = files.resolve(reference.getFile());
    this.reference = reference;
    if (reference.getCells() <= 0
        || reference.getOffset() < 0
        || reference.getBlocks() < 0
        || reference.getSubtotalBytes() < 0
        || reference.getLength()
            <= (long) blocks() * INDEX_ENTRY_BYTES + reference.getSubtotalBytes()
        || reference.getOffset() + reference.getLength() > reference.getFileBytes()) {
      throw new IllegalArgumentException("the snapshot has a layer that lies outside its file");
    }
  }

  /**
   * Appends cells to a file as a layer.
   *
   * @param cells positioned on the first cell
   * @return the reference, except for the file's size
   */
  static LayerReference.Builder write(
      CellCursor cells, ValueRule rule, CellBlock block, HistoryFileWriter file) {
    block.setValued(rule != ValueRule.VALUE_RULE_NONE);
    long start = file.size();
    ByteArrayOutputStream index = new ByteArrayOutputStream();
    Subtotals subtotals = new Subtotals();
    long count = 0;
    long total = 0;
    boolean more = true;
    boolean shortBlocks = false;
    while (more) {
      for (block.size = 0; more && !block.isFull(); more = cells.next()) {
        block.slots[block.size] = cells.slot();
        block.combinations[block.size] = cells.combination();
        if (block.valued) {
          block.times[block.size] = cells.timeMillis();
          block.orders[block.size] = cells.order();
        }
        block.setNextBytes(cells.bytes);
        block.counts[block.size++] = cells.count();
      }
      count += block.size;
      shortBlocks |= more && block.size < CellBlock.CAPACITY;
      subtotals.add(block);
      total = RunningTotal.add(total, RunningTotal.of(block.counts, 0, block.size));
      index.writeBytes(
          ByteBuffer.allocate(INDEX_ENTRY_BYTES)
              .putInt(block.slots[0])
              .putInt(Math.toIntExact(file.size() - start))
              .array());
      byte[] encoded = block.encode();
      file.append(encoded, encoded.length);
    }
    file.append(index.toByteArray(), index.size());
    byte[] trailer = block.valued ? new byte[0] : subtotals.encode();
    file.append(trailer, trailer.length);
    return LayerReference.newBuilder()
        .setFile(file.id())
        .setOffset(start)
        .setLength(Math.toIntExact(file.size() - start))
        .setSubtotalBytes(trailer.length)
        .setCells(count)
        .setBlocks(shortBlocks ? index.size() / INDEX_ENTRY_BYTES : 0)
        .setTotal(block.valued ? RunningTotal.UNKNOWN : total)
        .setRule(rule);
  }

  /** Appends this layer to another file, and returns the reference except for that file's size. */
  LayerReference.Builder copyTo(HistoryFileWriter file) {
    long start = file.size();
    for (int offset = 0; offset < reference.getLength(); offset += READ_BYTES) {
      int length = Math.min(READ_BYTES, reference.getLength() - offset);
      file.append(read(offset, length), length);
    }
    return reference.toBuilder().setFile(file.id()).setOffset(start);
  }

  @Override
  public LayerReference reference() {
    return reference;
  }

  @Override
  public Layer copy() {
    return new StoredLayer(files, reference);
  }

  @Override
  public @Nullable Blob blob() {
    return files instanceof Blob blob ? blob : null;
  }

  @Override
  public ValueRule rule() {
    return reference.getRule();
  }

  @Override
  public long generation() {
    return reference.getGeneration();
  }

  @Override
  public long cells() {
    return reference.getCells();
  }

  @Override
  public long total() {
    return reference.getTotal();
  }

  @Override
  public long heapBytes() {
    return 128;
  }

  @Override
  public void forEach(CellConsumer consumer) {
    Blocks blocks = new Blocks();
    for (int i = 0; i < blocks(); i++) {
      CellBlock block = blocks.decode(i, READ_BYTES);
      for (int cell = 0; cell < block.size; cell++) {
        block.visit(cell, consumer);
      }
    }
  }

  @Override
  public void forEachSubtotal(CellConsumer consumer) {
    int bytes = reference.getSubtotalBytes();
    if (bytes == 0) {
      forEach(consumer);
    } else {
      Subtotals.forEach(read(reference.getLength() - bytes, bytes), consumer);
    }
  }

  @Override
  public void forEachOf(int slot, CellConsumer consumer) {
    Blocks blocks = new Blocks();
    for (int i = blocks.lastBefore(slot); i < blocks() && blocks.firstSlot(i) <= slot; i++) {
      CellBlock block = blocks.decode(i, 0);
      for (int cell = 0; cell < block.size; cell++) {
        if (block.slots[cell] == slot) {
          block.visit(cell, consumer);
        }
      }
    }
  }

  @Override
  public CellCursor cursor() {
    return cursor(0, READ_BYTES);
  }

  @Override
  public CellCursor cursorFrom(long first) {
    return cursor(first, 0);
  }

  private CellCursor cursor(long first, int readAhead) {
    Blocks blocks = new Blocks();
    return new CellCursor() {
      private final CellBlock block = blocks.block;
      private int nextBlock = blocks.lastBefore((int) (first >>> Integer.SIZE));
      private int nextCell;

      @Override
      public boolean next() {
        while (nextCell == block.size) {
          if (nextBlock == blocks()) {
            return false;
          }
          blocks.decode(nextBlock++, readAhead);
          nextCell = 0;
          while (nextCell < block.size
              && cellOf(block.slots[nextCell], block.combinations[nextCell]) < first) {
            nextCell++;
          }
        }
        cell = cellOf(block.slots[nextCell], block.combinations[nextCell]);
        if (block.valued) {
          timeMillis = block.times[nextCell];
          order = block.orders[nextCell];
          bytes = block.bytes(nextCell);
        }
        count = block.counts[nextCell++];
        return true;
      }
    };
  }

  private int blocks() {
    return reference.getBlocks() > 0
        ? reference.getBlocks()
        : (int) ((reference.getCells() + CellBlock.CAPACITY - 1) / CellBlock.CAPACITY);
  }

  private byte[] read(int offset, int length) {
    return files.read(reference.getFile(), reference.getOffset() + offset, length);
  }

  /** Reads blocks in ascending order. */
  private final class Blocks {

    private final int indexOffset =
        reference.getLength() - reference.getSubtotalBytes() - blocks() * INDEX_ENTRY_BYTES;
    private final ByteBuffer index =
        ByteBuffer.wrap(read(indexOffset, blocks() * INDEX_ENTRY_BYTES));
    private final CellBlock block = new CellBlock();
    private byte[] buffer = {};
    private int bufferOffset;

    int firstSlot(int number) {
      return index.getInt(number * INDEX_ENTRY_BYTES);
    }

    /** The last block that starts before a slot, or the first block. */
    int lastBefore(int slot) {
      int low = 0;
      int high = blocks() - 1;
      while (low < high) {
        int middle = (low + high + 1) >>> 1;
        if (firstSlot(middle) < slot) {
          low = middle;
        } else {
          high = middle - 1;
        }
      }
      return low;
    }

    CellBlock decode(int number, int readAhead) {
      int start = offset(number);
      int length = offset(number + 1) - start;
      if (start + length > bufferOffset + buffer.length) {
        buffer = read(start, Math.min(Math.max(length, readAhead), indexOffset - start));
        bufferOffset = start;
      }
      block.decode(buffer, start - bufferOffset, length);
      return block;
    }

    private int offset(int number) {
      return number == blocks()
          ? indexOffset
          : index.getInt(number * INDEX_ENTRY_BYTES + Integer.BYTES);
    }
  }
}
