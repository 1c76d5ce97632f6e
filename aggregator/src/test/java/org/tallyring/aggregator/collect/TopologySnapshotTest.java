package org.tallyring.aggregator.collect;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;

final class TopologySnapshotTest {

  @Test
  void comparesReleasesByNumber() {
    TopologySnapshot snapshot =
        TopologySnapshot.of(
            Topology.newBuilder()
                .addShards(ShardMember.newBuilder().setId("unversioned"))
                .addShards(ShardMember.newBuilder().setId("four").setVersion("0.4.0"))
                .addShards(ShardMember.newBuilder().setId("ten").setVersion("0.10.0"))
                .build());

    assertThat(snapshot.shardsOlderThan("")).isEmpty();
    assertThat(snapshot.shardsOlderThan("0.4.0")).containsExactly("unversioned");
    assertThat(snapshot.shardsOlderThan("0.10.0")).containsExactly("unversioned", "four");
  }

  @Test
  void distinguishesNoReplicaFromAnUnknownNumber() {
    TopologySnapshot snapshot =
        TopologySnapshot.of(
            Topology.newBuilder()
                .addRanges(RangeOwnership.newBuilder().setRangeId(0).setStoredReplicas(0))
                .addRanges(RangeOwnership.newBuilder().setRangeId(1))
                .build());

    assertThat(snapshot.storedReplicas(0)).isZero();
    assertThat(snapshot.storedReplicas(1)).isNull();
    assertThat(snapshot.storedReplicas(2)).isNull();
  }
}
