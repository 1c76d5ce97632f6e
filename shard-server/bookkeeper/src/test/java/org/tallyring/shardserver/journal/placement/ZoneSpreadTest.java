package org.tallyring.shardserver.journal.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;

final class ZoneSpreadTest {

  @Property(tries = 200)
  void choosesBookiesFromTheZonesWithTheFewestReplicas(
      @ForAll @Size(min = 1, max = 12) List<@IntRange(max = 4) Integer> zoneOf,
      @ForAll @IntRange(max = 3) int existingCount,
      @ForAll @IntRange(min = 1, max = 4) int count,
      @ForAll long seed) {
    List<BookieId> bookies = new ArrayList<>();
    Map<BookieId, String> zones = new HashMap<>();
    for (int i = 0; i < zoneOf.size(); i++) {
      BookieId bookie = BookieId.parse("bookie-" + i);
      bookies.add(bookie);
      // Zone 0 represents bookies without a zone.
      zones.put(bookie, zoneOf.get(i) == 0 ? BookieZone.NONE : "zone-" + zoneOf.get(i));
    }
    List<BookieId> existing = bookies.subList(0, Math.min(existingCount, bookies.size()));

    List<BookieId> chosen =
        new ZoneSpread(zones::get).choose(bookies, existing, count, new Random(seed));

    assertThat(chosen)
        .doesNotHaveDuplicates()
        .noneMatch(existing::contains)
        .hasSize(Math.min(count, bookies.size() - existing.size()));
    List<BookieId> left = new ArrayList<>(bookies);
    left.removeAll(existing);
    left.removeAll(chosen);
    Map<String, Integer> replicas = new HashMap<>();
    existing.forEach(bookie -> replicas.merge(zones.get(bookie), 1, Integer::sum));
    chosen.forEach(bookie -> replicas.merge(zones.get(bookie), 1, Integer::sum));
    for (BookieId bookie : chosen) {
      for (BookieId other : left) {
        assertThat(replicas.get(zones.get(bookie)))
            .as("%s in %s, not %s in %s", bookie, zones.get(bookie), other, zones.get(other))
            .isLessThanOrEqualTo(replicas.getOrDefault(zones.get(other), 0) + 1);
      }
    }
  }

  @Test
  void anEnsembleIsSpreadWhenItHasAsManyZonesAsItCould() {
    BookieId one = BookieId.parse("a-1");
    BookieId two = BookieId.parse("a-2");
    BookieId three = BookieId.parse("b-1");
    ZoneSpread spread = new ZoneSpread(bookie -> bookie.getId().substring(0, 1));

    assertThat(spread.isSpread(List.of(one, three), List.of(one, two, three))).isTrue();
    assertThat(spread.isSpread(List.of(one, two), List.of(one, two, three))).isFalse();
    assertThat(spread.isSpread(List.of(one, two), List.of(one, two))).isTrue();
    assertThat(spread.isSpread(List.of(one, two, three), List.of(one, two, three))).isTrue();
  }

  @Property(tries = 200)
  void noOtherEnsembleHasMoreZonesOrASmallerLargestZoneThanASpreadOne(
      @ForAll @Size(min = 5, max = 8) List<@IntRange(max = 3) Integer> zoneOf,
      @ForAll @IntRange(min = 1, max = 5) int size) {
    Set<BookieId> bookies = new HashSet<>();
    zoneOf.forEach(zone -> bookies.add(BookieId.parse(zone + "-" + bookies.size())));
    Function<BookieId, String> zones = bookie -> bookie.getId().substring(0, 1);
    Function<Set<BookieId>, Collection<Long>> shares =
        ensemble ->
            ensemble.stream().collect(Collectors.groupingBy(zones, Collectors.counting())).values();
    List<Collection<Long>> all = Sets.combinations(bookies, size).stream().map(shares).toList();

    for (Set<BookieId> ensemble : Sets.combinations(bookies, size)) {
      Collection<Long> own = shares.apply(ensemble);
      assertThat(new ZoneSpread(zones).isSpread(ensemble, bookies))
          .isEqualTo(
              all.stream()
                  .noneMatch(other ->
                      other.size() > own.size() || Collections.max(other) < Collections.max(own)));
    }
  }
}
