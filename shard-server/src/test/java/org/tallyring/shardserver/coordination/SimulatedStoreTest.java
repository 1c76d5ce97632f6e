package org.tallyring.shardserver.coordination;

import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.shardserver.simulation.BackgroundSimulation;

/** Runs the store contract against the simulation's double. */
final class SimulatedStoreTest extends StoreContractTest {
  @RegisterExtension static final BackgroundSimulation SIMULATION = new BackgroundSimulation();

  @Override
  Coordination connectTo(String clusterName, int rangeCount) {
    return SIMULATION.connect(clusterName, rangeCount);
  }
}
