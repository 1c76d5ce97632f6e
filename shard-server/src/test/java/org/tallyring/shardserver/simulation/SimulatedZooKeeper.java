package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;

/** Serves an {@link InMemoryCluster} over the simulated network, and expires silent sessions. */
final class SimulatedZooKeeper {
  static final Duration TICK = ofMillis(500);

  /** As in the real cluster watch. */
  private static final Duration COALESCING = ofMillis(5);

  final InMemoryCluster state;
  final Port port;
  private final Timeline timeline;
  private final List<SimulatedCoordination> clients = new CopyOnWriteArrayList<>();

  /** Builds each view once for all clients. */
  private final InMemoryCoordination observer;

  SimulatedZooKeeper(Timeline timeline, InMemoryCluster state, int rangeCount) {
    this.timeline = timeline;
    this.state = state;
    port = new Port(new SimulatedProcess(timeline, "zookeeper"));
    observer = state.connect(rangeCount, task -> timeline.after(COALESCING, task));
    observer.listen(view -> clients.forEach(client -> client.send(view)));
  }

  ClusterView view() {
    return observer.view();
  }

  /** Reports each view before any client has it. */
  void listen(Consumer<ClusterView> listener) {
    observer.listen(listener);
  }

  SimulatedCoordination connect(SimulatedProcess process) {
    synchronized (state) {
      SimulatedCoordination client = new SimulatedCoordination(this, process);
      clients.add(client);
      return client;
    }
  }

  void disconnect(SimulatedCoordination client) {
    clients.remove(client);
  }

  /** Checks the sessions now, and once per tick from now on. */
  void monitorSessions() {
    clients.forEach(SimulatedCoordination::tick);
    timeline.after(TICK, this::monitorSessions);
  }
}
