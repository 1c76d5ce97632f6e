package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;

final class ReplicaPlanTest {

  /** A bookie's zone is the first letter of its id. */
  private static ReplicaPlan plan(int replicas, String... running) {
    Map<BookieId, String> zones = new HashMap<>();
    bookies(running).forEach(id -> zones.put(id, id.getId().substring(0, 1)));
    return new ReplicaPlan(
        zones, zones.keySet(), new Quorum(replicas, replicas, replicas / 2 + 1), false);
  }

  private static List<BookieId> bookies(String... ids) {
    return Stream.of(ids).map(BookieId::parse).toList();
  }

  /** Ten entries of 100 bytes. */
  private static LedgerMetadataBuilder closed(String... ensemble) {
    return LedgerMetadataBuilder.create()
        .withId(7)
        .withCToken(99)
        .withEnsembleSize(ensemble.length)
        .withWriteQuorumSize(ensemble.length)
        .withAckQuorumSize(Math.min(2, ensemble.length))
        .newEnsembleEntry(0, bookies(ensemble))
        .withClosedState()
        .withLastEntryId(9)
        .withLength(1_000);
  }

  @Test
  void addsAReplicaInAnotherZoneAndRetainsTheIdentity() {
    LedgerMetadata before = closed("a1").build();

    LedgerMetadata after = plan(2, "a1", "a2", "b1").improved(before).orElseThrow();

    assertThat(after).isEqualTo(closed("a1", "b1").build());
    assertThat(after.getCToken()).isEqualTo(99);
    assertThat(ReplicaPlan.bytesToCopy(before, after)).isEqualTo(1_000);
  }

  @Test
  void movesOnlyTheFragmentsThatShareAZone() {
    LedgerMetadata before = closed("a1", "a2").newEnsembleEntry(3, bookies("a1", "b1")).build();
    ReplicaPlan plan = plan(2, "a1", "a2", "b1");

    LedgerMetadata after = plan.improved(before).orElseThrow();

    assertThat(after.getAllEnsembles().values()).allMatch(bookies("a1", "b1")::equals);
    assertThat(ReplicaPlan.bytesToCopy(before, after)).isEqualTo(300);
    assertThat(plan.improved(after)).isEmpty();
  }

  @Test
  void prefersTheBookieThatStoresLeast() {
    ReplicaPlan plan = plan(3, "a1", "a2", "a3", "a4");
    plan.account(closed("a2", "a3").build());

    assertThat(plan.improved(closed("a1", "a2").build()).orElseThrow().getEnsembleAt(0))
        .containsExactlyInAnyOrderElementsOf(bookies("a1", "a2", "a4"));
  }

  @Test
  void neitherRemovesReplicasNorRepairsAStoppedBookie() {
    ReplicaPlan plan = plan(2, "a1", "b1", "c1");

    assertThat(plan.improved(closed("a1", "b1", "c1").build())).isEmpty();
    assertThat(plan.improved(closed("a1", "a9").build())).isEmpty();
  }

  @Test
  void onlyCopiesRaiseTheAckQuorum() {
    LedgerMetadata before = closed("a1", "a2", "b1").build();

    LedgerMetadata raised = plan(5, "a1", "a2", "b1", "c1", "c2").improved(before).orElseThrow();
    assertThat(List.of(raised.getWriteQuorumSize(), raised.getAckQuorumSize()))
        .containsExactly(5, 3);

    Map<BookieId, String> zones = new HashMap<>();
    bookies("a1", "a2", "b1", "c1").forEach(id -> zones.put(id, id.getId().substring(0, 1)));
    ReplicaPlan moving =
        new ReplicaPlan(zones, Set.copyOf(bookies("a1", "b1", "c1")), new Quorum(3, 3, 3), false);
    assertThat(moving.improved(before).orElseThrow().getAckQuorumSize()).isEqualTo(2);
  }

  @Test
  void anOpenLedgerOfTheOldSettingIsLeftToItsWriterAtFirst() {
    LedgerMetadata open =
        LedgerMetadataBuilder.create()
            .withId(7)
            .withEnsembleSize(2)
            .withWriteQuorumSize(2)
            .withAckQuorumSize(2)
            .newEnsembleEntry(0, bookies("a1", "b1"))
            .build();

    assertThat(plan(5).awaitsClose(open)).isTrue();
    assertThat(plan(5).isAbandoned(open)).isFalse();
    assertThat(new ReplicaPlan(Map.of(), Set.of(), new Quorum(5, 5, 3), true).isAbandoned(open))
        .isTrue();
    assertThat(new ReplicaPlan(Map.of(), Set.of(), new Quorum(3, 3, 2), true).isAbandoned(open))
        .isFalse();
  }
}
