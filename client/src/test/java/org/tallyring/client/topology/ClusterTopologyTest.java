package org.tallyring.client.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.Topology;

final class ClusterTopologyTest {

  private final FakeCluster cluster = new FakeCluster(4, 2, new ManualLoop());

  @Test
  void onlyLiveShardsHaveAnAddress() {
    cluster.start(1);
    ClusterTopology topology = ClusterTopology.of(cluster.message());
    cluster.close();

    assertThat(topology.addressOf("shard-0")).isNull();
    assertThat(topology.addressOf("shard-1")).isEqualTo(cluster.address(1));
    assertThat(topology.rangeTable().rangeCount()).isEqualTo(4);
    assertThat(topology.range(3).getOwner()).isEqualTo("shard-1");
  }

  @Test
  void rejectsAnUnknownHashFunction() {
    assertRejected(cluster.message().toBuilder().setHashName("murmur3").build(), "hash_name");
  }

  @Test
  void rejectsAClusterOnlyIfNoShardIsOfASupportedRelease() {
    cluster.start(0);
    cluster.start(1);
    cluster.version("0.9.0");
    Topology.Builder topology = cluster.message().toBuilder();
    cluster.close();
    assertRejected(topology.build(), "a release before 0.10.0");

    for (String supported : List.of("0.10.0", "0.11.0-SNAPSHOT", "1.0.0", "")) {
      topology.getShardsBuilder(1).setVersion(supported);
      assertThat(ClusterTopology.of(topology.build()).shards()).hasSize(2);
    }
    assertRejected(topology.clearClusterId().build(), "a release before 0.10.0");
  }

  @Test
  void rejectsAMissingRange() {
    assertRejected(cluster.message().toBuilder().removeRanges(2).build(), "ranges");
  }

  @Test
  void rejectsRangesOutOfOrder() {
    assertRejected(
        cluster.message().toBuilder()
            .setRanges(1, RangeOwnership.newBuilder().setRangeId(3))
            .build(),
        "ranges[1].range_id: 3 (expected: 1)");
  }

  @Test
  void rejectsAnInvalidRangeCount() {
    assertRejected(Topology.newBuilder().setHashName("xxh3-64").setRangeCount(3).build(), "3");
  }

  private static void assertRejected(Topology topology, String message) {
    assertThatThrownBy(() -> ClusterTopology.of(topology))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
