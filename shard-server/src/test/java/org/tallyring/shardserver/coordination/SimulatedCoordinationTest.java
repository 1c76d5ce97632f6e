package org.tallyring.shardserver.coordination;

import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.shardserver.simulation.BackgroundSimulation;

/** Runs the contract against the simulation's double. */
final class SimulatedCoordinationTest extends CoordinationContractTest {
  @RegisterExtension static final BackgroundSimulation SIMULATION = new BackgroundSimulation();

  @Override
  Coordination connectTo(String clusterName, int rangeCount) {
    return SIMULATION.connect(clusterName, rangeCount);
  }

  @Override
  void create(String clusterName, ClusterConfig config) {
    SIMULATION.cluster(clusterName).create(config);
  }

  @Override
  void endSession(Coordination coordination) {
    SIMULATION.endSession(coordination);
  }

  @Override
  Runnable stall(Coordination coordination) {
    return SIMULATION.pause(coordination);
  }
}
