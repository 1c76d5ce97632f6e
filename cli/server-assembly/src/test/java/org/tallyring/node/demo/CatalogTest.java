package org.tallyring.node.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CatalogTest {

  private static final long HOUR_START = 29_000_040;

  private final Catalog catalog = new Catalog();

  private long changesAt(long minute) {
    return IntStream.range(0, Catalog.SIZE)
        .filter(index ->
            !catalog.attributes(index, minute).equals(catalog.attributes(index, minute - 1)))
        .count();
  }

  @Test
  void eachMinuteChangesTheStockOfTwoProductsAndEachHourMovesTwo() {
    assertThat(IntStream.range(1, 60).mapToObj(minute -> changesAt(HOUR_START + minute)))
        .containsOnly(2L);
    assertThat(changesAt(HOUR_START)).isEqualTo(4);
  }
}
