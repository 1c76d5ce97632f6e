package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.ReplicaMargin;
import org.tallyring.proto.internal.v1.StoredReplicas;

final class ReplicaCountTest {

  private static final ReplicaPlan NO_COPIES =
      new ReplicaPlan(Map.of(), Set.of(), Quorum.ONE, false);

  private static List<BookieId> bookies(String... ids) {
    return Stream.of(ids).map(BookieId::parse).toList();
  }

  private static LedgerMetadataBuilder ledger(int range, String... ensemble) {
    return LedgerMetadataBuilder.create()
        .withId(1)
        .withEnsembleSize(ensemble.length)
        .withWriteQuorumSize(ensemble.length)
        .withAckQuorumSize(Math.min(2, ensemble.length))
        .withCustomMetadata(Map.of("range", Integer.toString(range).getBytes(UTF_8)))
        .newEnsembleEntry(0, bookies(ensemble));
  }

  private static LedgerMetadataBuilder closed(LedgerMetadataBuilder ledger, long lastEntry) {
    return ledger.withClosedState().withLastEntryId(lastEntry).withLength(lastEntry + 1);
  }

  /** Bookies a and b are running. */
  private static StoredReplicas count(int registered, LedgerMetadataBuilder... ledgers) {
    ReplicaCount count =
        new ReplicaCount(
            Maps.toMap(bookies("a", "b"), bookie -> ""),
            Set.copyOf(bookies("a", "b", "gone", "lost").subList(0, registered)),
            2,
            NO_COPIES);
    Stream.of(ledgers).map(LedgerMetadataBuilder::build).forEach(count::add);
    return count.result();
  }

  @Test
  void aRangeHasTheReplicasOfItsWeakestLedger() {
    StoredReplicas counted =
        count(
            4,
            ledger(0, "a", "b"),
            ledger(1, "a", "gone").newEnsembleEntry(10, bookies("a", "b")),
            ledger(1, "a", "b"),
            ledger(2, "gone", "lost"),
            ledger(3, "a", "b", "gone"));

    assertThat(counted.getByRangeMap()).isEqualTo(Map.of(0, 2, 1, 1, 2, 0, 3, 2));
    assertThat(counted.getUnderReplicatedLedgers()).isEqualTo(3);
  }

  @Test
  void anEnsembleWithoutEntriesDoesNotCount() {
    StoredReplicas counted =
        count(
            3,
            closed(ledger(0, "a", "gone"), -1),
            closed(ledger(1, "a", "b").newEnsembleEntry(10, bookies("a", "gone")), 9),
            closed(ledger(2, "a", "b").newEnsembleEntry(10, bookies("a", "gone")), 10));

    assertThat(counted.getByRangeMap()).isEqualTo(Map.of(1, 2, 2, 1));
    assertThat(counted.getUnderReplicatedLedgers()).isEqualTo(1);
  }

  @Test
  void aSingleReplicaSufficesOnlyWithASingleBookie() {
    assertThat(count(1, ledger(0, "a")).getUnderReplicatedLedgers()).isZero();
    assertThat(count(2, ledger(0, "a")).getUnderReplicatedLedgers()).isEqualTo(1);
  }

  @Test
  void aLedgerOfTheOldSettingIsUnderReplicatedAfterARaise() {
    List<BookieId> all = bookies("a", "b", "c", "d", "e");
    ReplicaCount count =
        new ReplicaCount(Maps.toMap(all, bookie -> ""), Set.copyOf(all), 3, NO_COPIES);
    count.add(ledger(0, "a", "b", "c").build());
    count.add(ledger(0, "a", "b", "c").withAckQuorumSize(3).build());
    assertThat(count.result().getUnderReplicatedLedgers()).isEqualTo(1);
  }

  /** The oracle lists every set of bookies that may be the only one to hold an entry. */
  @Property(tries = 300)
  void theMarginIsExactlyWhatNoEntryCanBeLostTo(@ForAll long seed) {
    Random random = new Random(seed);
    List<BookieId> all = new ArrayList<>(bookies("a", "b", "c", "d", "e", "f", "g"));
    Map<BookieId, String> intact = new HashMap<>();
    all.stream()
        .filter(bookie -> random.nextInt(8) > 0)
        .forEach(bookie -> intact.put(bookie, "zone-" + random.nextInt(4)));
    ReplicaCount count = new ReplicaCount(intact, Set.copyOf(all), 2, NO_COPIES);
    List<Set<BookieId>> holders = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      int size = 2 + random.nextInt(4);
      int acks = Math.min(size, 2 + random.nextInt(2));
      LedgerMetadataBuilder ledger =
          LedgerMetadataBuilder.create()
              .withId(i)
              .withEnsembleSize(size)
              .withWriteQuorumSize(size)
              .withAckQuorumSize(acks);
      for (int first = 0, last = random.nextInt(2); first <= last; first++) {
        Collections.shuffle(all, random);
        ledger.newEnsembleEntry(first, List.copyOf(all.subList(0, size)));
        holders.addAll(Sets.combinations(Set.copyOf(all.subList(0, size)), acks));
      }
      count.add(ledger.build());
    }
    ReplicaMargin margin = count.result().getMargin();

    assertMargin(margin.getBookies(), holders, intact.keySet());
    assertThat(margin.getWithoutZoneMap()).containsOnlyKeys(Set.copyOf(intact.values()));
    margin
        .getWithoutZoneMap()
        .forEach((zone, left) ->
            assertMargin(
                left, holders, Maps.filterValues(intact, other -> !other.equals(zone)).keySet()));
  }

  private static void assertMargin(int margin, List<Set<BookieId>> holders, Set<BookieId> running) {
    int fewestFatalFailures =
        Sets.powerSet(running).stream()
            .filter(left -> holders.stream().anyMatch(each -> Collections.disjoint(each, left)))
            .mapToInt(left -> running.size() - left.size())
            .min()
            .orElseThrow();
    assertThat(Math.max(-1, margin)).isEqualTo(fewestFatalFailures - 1);
  }
}
