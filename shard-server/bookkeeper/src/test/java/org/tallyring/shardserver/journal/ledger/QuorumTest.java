package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.coordination.ReplicaSetting;

final class QuorumTest {

  @Test
  void threeBookiesUseEnsemblesOfTwoWithOneSpare() {
    assertThat(Quorum.writable(3, 3, false, 3)).contains(new Quorum(2, 2, 2));
    assertThat(Quorum.writable(2, 2, false, 3)).contains(new Quorum(2, 2, 2));
  }

  @Test
  void fourBookiesUseThreeReplicas() {
    assertThat(Quorum.writable(4, 4, false, 3)).contains(new Quorum(3, 3, 2));
    assertThat(Quorum.writable(9, 5, false, 3)).contains(new Quorum(3, 3, 2));
  }

  @Test
  void missingBookiesLowerTheQuorumButNeverBelowTwoReplicas() {
    assertThat(Quorum.writable(4, 3, false, 3)).contains(new Quorum(2, 2, 2));
    assertThat(Quorum.writable(4, 2, false, 3)).contains(new Quorum(2, 2, 2));
    assertThat(Quorum.writable(4, 1, false, 3)).isEmpty();
    assertThat(Quorum.writable(1, 1, false, 3)).isEmpty();
    assertThat(Quorum.writable(0, 0, false, 3)).isEmpty();
  }

  @Test
  void singleReplicaRequiresOneBookieAndOptIn() {
    assertThat(Quorum.writable(1, 1, true, 3)).contains(new Quorum(1, 1, 1));
    assertThat(Quorum.writable(1, 0, true, 3)).isEmpty();
    assertThat(Quorum.writable(2, 1, true, 3)).isEmpty();
    assertThat(Quorum.writable(3, 3, true, 3)).contains(new Quorum(2, 2, 2));
  }

  @Test
  void targetReplicaCountDependsOnRegisteredBookies() {
    for (int bookies = 1; bookies < 8; bookies++) {
      assertThat(Quorum.writable(bookies, bookies, true, 3).orElseThrow().replicas())
          .isEqualTo(ReplicaSetting.targetReplicas(bookies, 3));
    }
  }

  @Test
  void fiveReplicasAlwaysNeedThreeAcknowledgements() {
    assertThat(Quorum.writable(9, 9, false, 5)).contains(new Quorum(5, 5, 3));
    assertThat(Quorum.writable(5, 4, false, 5)).contains(new Quorum(4, 4, 3));
    assertThat(Quorum.writable(5, 3, false, 5)).contains(new Quorum(3, 3, 3));
    assertThat(Quorum.writable(5, 2, false, 5)).isEmpty();
    assertThat(Quorum.writable(1, 1, true, 5)).isEmpty();
  }
}
