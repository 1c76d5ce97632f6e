package org.tallyring.shardserver.coordination.inmemory;

import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.CoordinationContractTest;
import org.tallyring.shardserver.simulation.BackgroundSimulation;

/** Runs the contract against the simulation's double. */
final class SimulatedCoordinationTest extends CoordinationContractTest {
  @RegisterExtension static final BackgroundSimulation SIMULATION = new BackgroundSimulation();

  @Override
  public Coordination connectTo(String clusterName, int rangeCount) {
    return SIMULATION.connect(clusterName, rangeCount);
  }

  @Override
  public void create(String clusterName, ClusterConfig config) {
    SIMULATION.cluster(clusterName).create(config);
  }

  @Override
  public void endSession(Coordination coordination) {
    SIMULATION.endSession(coordination);
  }

  @Override
  public Runnable stall(Coordination coordination) {
    return SIMULATION.pause(coordination);
  }
}
