package org.tallyring.shardserver.engine.layer;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.InMemoryHistory;

/** Cells of any magnitude round-trip through a layer. jqwik reports the seeds. */
class StoredLayerTest {

  @Property(tries = 300)
  void everyCellIsReadBack(@ForAll long seed) {
    Random random = new Random(seed);
    NavigableMap<Long, Long> cells = cells(random);
    StoredLayer layer = write(cells, random.nextInt(7));

    Map<Long, Long> scanned = new TreeMap<>();
    layer.forEach(
        (slot, combination, count) -> scanned.put(CellCursor.cellOf(slot, combination), count));
    assertThat(scanned).isEqualTo(cells);
    List<Long> order = new ArrayList<>();
    for (CellCursor cursor = layer.cursor(); cursor.next(); ) {
      order.add(cursor.cell);
    }
    assertThat(order).isEqualTo(List.copyOf(cells.keySet()));
    for (int i = 0; i < 5; i++) {
      int slot = (int) (order.get(random.nextInt(order.size())) >>> 32) + random.nextInt(2);
      Map<Long, Long> found = new TreeMap<>();
      layer.forEachOf(
          slot,
          (same, combination, count) -> found.put(CellCursor.cellOf(same, combination), count));
      assertThat(found)
          .isEqualTo(cells.subMap(CellCursor.cellOf(slot, 0), CellCursor.cellOf(slot + 1, 0)));
    }
  }

  @Property(tries = 300)
  void subtotalsAreTheSumsOfEachCombination(@ForAll long seed) {
    Random random = new Random(seed);
    NavigableMap<Long, Long> cells = cells(random);
    Map<Integer, BigInteger> expected = new TreeMap<>();
    cells.forEach((cell, count) ->
        expected.merge(cell.intValue(), BigInteger.valueOf(count), BigInteger::add));

    Map<Integer, BigInteger> sums = new TreeMap<>();
    write(cells, random.nextInt(7))
        .forEachSubtotal((slot, combination, count) ->
            sums.merge(combination, BigInteger.valueOf(count), BigInteger::add));

    assertThat(sums).isEqualTo(expected);
  }

  @Example
  void aLargeLayerHasOneSubtotalPerCombinationEvenIfItIsZero() {
    Map<Long, Long> cells = new TreeMap<>();
    for (int slot = 0; slot < 5_000; slot++) {
      cells.put(CellCursor.cellOf(slot, 1), 3L);
      cells.put(CellCursor.cellOf(slot, 4), slot % 2 == 0 ? 7L : -7L);
    }

    List<String> visited = new ArrayList<>();
    write(cells, 0)
        .forEachSubtotal((slot, combination, count) -> visited.add(combination + "=" + count));

    assertThat(visited).containsExactly("1=15000", "4=0");
  }

  private static StoredLayer write(Map<Long, Long> cells, int offset) {
    InMemoryHistory files = new InMemoryHistory();
    HistoryFileWriter file = files.create(1);
    file.append(new byte[offset], offset);
    CellCursor input = cursor(cells);
    assertThat(input.next()).isTrue();
    LayerReference.Builder reference =
        StoredLayer.write(input, ValueRule.VALUE_RULE_NONE, new CellBlock(), file);
    file.finish();
    return new StoredLayer(files, reference.setFileBytes(file.size()).build());
  }

  private static NavigableMap<Long, Long> cells(Random random) {
    int slotBits = random.nextInt(31);
    int combinationBits = random.nextBoolean() ? 0 : random.nextInt(31);
    int countBits = 1 + random.nextInt(64);
    boolean outliers = random.nextBoolean();
    boolean signed = random.nextBoolean();
    NavigableMap<Long, Long> cells = new TreeMap<>();
    for (int i = random.nextInt(1 << random.nextInt(13)); i >= 0; i--) {
      boolean outlier = outliers && random.nextInt(50) == 0;
      long count = random.nextLong() >> (outlier ? 0 : 64 - countBits);
      count = signed ? count : count & Long.MAX_VALUE >>> (outlier ? 0 : 64 - countBits);
      cells.put(
          CellCursor.cellOf(
              random.nextInt(outlier ? Integer.MAX_VALUE - 2 : 1 << slotBits),
              random.nextInt(
                  outlier && combinationBits > 0 ? Integer.MAX_VALUE : 1 << combinationBits)),
          count == 0 ? (signed ? Long.MIN_VALUE : 1) : count);
    }
    return cells;
  }

  private static CellCursor cursor(Map<Long, Long> cells) {
    Iterator<Map.Entry<Long, Long>> entries = cells.entrySet().iterator();
    return new CellCursor() {
      @Override
      public boolean next() {
        if (!entries.hasNext()) {
          return false;
        }
        Map.Entry<Long, Long> entry = entries.next();
        cell = entry.getKey();
        count = entry.getValue();
        return true;
      }
    };
  }
}
