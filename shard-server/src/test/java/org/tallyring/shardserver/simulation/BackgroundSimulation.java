package org.tallyring.shardserver.simulation;

import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.testkit.Seed;

/** Runs a timeline on another thread, so that contract tests can block on the doubles. */
public final class BackgroundSimulation implements BeforeAllCallback, AfterAllCallback {
  private final Timeline timeline = new Timeline(Seed.get());
  private final Port bookies = new Port(new SimulatedProcess(timeline, "bookies"));
  private final Map<String, InMemoryCluster> clusters = new ConcurrentHashMap<>();
  private final Map<String, SimulatedZooKeeper> servers = new ConcurrentHashMap<>();
  private final Queue<Runnable> betweenSteps = new ConcurrentLinkedQueue<>();
  private final Thread thread = new Thread(this::run, "simulation");
  private volatile long horizon = Long.MAX_VALUE;

  public InMemoryCluster cluster(String name) {
    return clusters.computeIfAbsent(name, absent -> new InMemoryCluster());
  }

  /** Connects a new process to a cluster's simulated ZooKeeper. */
  public Coordination connect(String name, int rangeCount) {
    return servers
        .computeIfAbsent(
            name, absent -> new SimulatedZooKeeper(timeline, cluster(name), rangeCount))
        .connect(new SimulatedProcess(timeline, "client"));
  }

  /**
   * Expires the session of a connection, which then reconnects. On another thread than the
   * simulation's, the reconnect could send an old view after a newer one.
   */
  public void endSession(Coordination coordination) {
    SimulatedCoordination connection = (SimulatedCoordination) coordination;
    CompletableFuture.runAsync(
            () -> {
              connection.expire();
              connection.tick();
            },
            betweenSteps::add)
        .join();
  }

  /**
   * Pauses a connection's process, and keeps virtual time within the pause until the result is run.
   */
  public Runnable pause(Coordination coordination) {
    horizon = timeline.nanos() + Duration.ofHours(1).toNanos();
    ((SimulatedCoordination) coordination).process.pause(Duration.ofHours(2));
    return () -> horizon = Long.MAX_VALUE;
  }

  RangeJournals journals(InMemoryJournals stored, RangeStore records) {
    return new SimulatedJournals(
        stored, bookies, records, new SimulatedProcess(timeline, "client"));
  }

  private void run() {
    while (!thread.isInterrupted()) {
      Runnable task = betweenSteps.poll();
      if (task != null) {
        task.run();
      } else if (!timeline.step(horizon)) {
        LockSupport.parkNanos(100_000);
      }
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    thread.start();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    thread.interrupt();
  }
}
