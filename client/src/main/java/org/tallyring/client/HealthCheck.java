package org.tallyring.client;

import java.time.Duration;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc.TopologyServiceStub;

/**
 * Checks the cluster's health with one small call. Any server can respond from its own copy of the
 * topology.
 */
final class HealthCheck {

  private static final ReadRequest<GetTopologyResponse, ClusterHealth> REQUEST =
      new ReadRequest<>(
          "health",
          null,
          ReadRequest.calling(
              TopologyServiceGrpc::newStub,
              TopologyServiceStub::getTopology,
              GetTopologyRequest.getDefaultInstance()),
          ClusterHealth::of);

  private HealthCheck() {}

  /** Returns the health, which is DOWN if no server responds within the timeout. */
  static ClusterHealth run(Reader reader, Duration timeout) {
    try {
      return reader.sendToAny(REQUEST, timeout);
    } catch (TallyringException failure) {
      return ClusterHealth.unknown(String.valueOf(failure.getMessage()));
    }
  }
}
