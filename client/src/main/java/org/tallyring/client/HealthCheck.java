package org.tallyring.client;

import java.time.Duration;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc.TopologyServiceStub;

/**
 * Checks the cluster's health with one small call. Any server can respond from its own copy of the
 * topology. Every server forwards writes, so one response means that the client can write, unless
 * its recorders report otherwise.
 */
final class HealthCheck {

  private static final ReadRequest<GetTopologyResponse, GetTopologyResponse> REQUEST =
      new ReadRequest<>(
          "health",
          null,
          ReadRequest.calling(
              TopologyServiceGrpc::newStub,
              TopologyServiceStub::getTopology,
              GetTopologyRequest.getDefaultInstance()),
          response -> response);

  private HealthCheck() {}

  /** Returns the health, which is DOWN if no server responds within the timeout. */
  static ClusterHealth run(ClientRuntime runtime, Duration timeout) {
    try {
      return ClusterHealth.of(
          runtime.reader().sendToAny(REQUEST, timeout), runtime.stalledRanges());
    } catch (TallyringException failure) {
      return ClusterHealth.unknown(String.valueOf(failure.getMessage()));
    }
  }
}
