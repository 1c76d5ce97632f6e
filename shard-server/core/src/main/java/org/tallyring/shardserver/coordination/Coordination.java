package org.tallyring.shardserver.coordination;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Maintenance;

/**
 * A process's connection to the coordination service. {@code CuratorCoordination} uses ZooKeeper;
 * tests have an in-memory implementation, and one contract suite covers both. Thread-safe.
 *
 * <p>Listeners run, and store futures complete, on a single coordination thread. Code on that
 * thread must not block or wait for another store future.
 */
public interface Coordination extends AutoCloseable {

  ClusterWatch watch();

  Membership membership();

  /** The controller election. */
  Election election();

  ValueStore<AssignmentTarget> assignment();

  RangeStore ranges();

  NamespaceStore namespaces();

  SnapshotStore snapshots();

  /** Webhook delivery progress. */
  DeliveryStore deliveries();

  ValueStore<Maintenance> maintenance();

  SessionState sessionState();

  /** Whether the service responds. A session can count as connected for seconds after it stops. */
  default boolean isResponsive() {
    return sessionState() == SessionState.CONNECTED;
  }

  /**
   * Checks whether each configured server is in a quorum. Needs no session, and never fails.
   *
   * @param serving the addresses of the servers that are known to be in one, and need no probe
   */
  CompletableFuture<Map<String, Boolean>> probeServers(Set<String> serving);

  /** The addresses of the servers in this process that are in a quorum. */
  default Set<String> servingLocally() {
    return Set.of();
  }

  /** The epochs of all ranges, as of one moment or later. */
  interface Epochs {
    /** Completes at once, unless the range's record has changed since the last call. */
    CompletableFuture<Long> of(int rangeId);
  }

  /**
   * Reads the epochs linearizably: they reflect every claim that completed before this call, even
   * if this process is connected to a partitioned server.
   */
  CompletableFuture<Epochs> currentEpochs();

  /** Calls the listener on the coordination thread at each later change of the session state. */
  void listenToSession(Consumer<SessionState> listener);

  /**
   * Ends the session, and with it the registration and the candidacy. The state becomes {@link
   * SessionState#LOST}, without notifying listeners.
   */
  @Override
  void close();
}
