package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.RangeOwnership;

final class ClusterHealthTest {

  @Test
  void aClusterThatOnlyServesReadsIsDegraded() {
    GetTopologyResponse.Builder response = GetTopologyResponse.newBuilder();
    response
        .getTopologyBuilder()
        .addRanges(RangeOwnership.newBuilder().setServing(true).setUnwritable(true));

    assertThat(ClusterHealth.of(response.build(), Set.of()))
        .isEqualTo(
            new ClusterHealth(
                ClusterHealth.State.DEGRADED,
                0,
                1,
                "1 of 1 ranges are served, but 1 of them accept no writes"));
  }
}
