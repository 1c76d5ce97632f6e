package org.tallyring.shardserver.ownership.meter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.ownership.meter.Scrape.Family;

class ScrapeTest {

  /** The sizes include those at which a hash table grows. */
  @Test
  void exportsAnyNumberOfFamilies() {
    for (int size = 0; size <= 50; size++) {
      List<String> names = IntStream.range(0, size).mapToObj(i -> "family_" + i).toList();
      Scrape scrape = new Scrape("shard-1");

      names.forEach(name -> scrape.add(new Family(name, "Help"), scrape.labels(), 1));

      assertThat(scrape.build())
          .extracting(snapshot -> snapshot.getMetadata().getName())
          .containsExactlyInAnyOrderElementsOf(names);
    }
  }
}
