package org.tallyring.shardserver.coordination.inmemory;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Election;
import org.tallyring.shardserver.coordination.Listeners;
import org.tallyring.shardserver.coordination.Membership;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * One process's connection to an {@link InMemoryCluster}. It mirrors {@code CuratorCoordination},
 * with a session that tests can suspend, expire and resume. Thread-safe.
 */
public final class InMemoryCoordination
    implements Coordination, ClusterWatch, Membership, Election {

  private record Candidacy(String id, Consumer<Boolean> listener) {}

  private final InMemoryCluster cluster;
  private final Executor executor;
  private final Runnable onClosed;
  private final List<Consumer<ClusterView>> viewListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<SessionState>> sessionListeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean publishScheduled = new AtomicBoolean();
  private volatile ClusterView view;
  private volatile SessionState state = SessionState.CONNECTED;

  // The following fields are guarded by the cluster's lock.
  private long session;
  private boolean connected = true;
  private boolean viewsHeld;
  private boolean closed;
  private boolean elected;
  private @Nullable Member self;
  private @Nullable Candidacy candidacy;

  InMemoryCoordination(InMemoryCluster cluster, Executor executor, Runnable onClosed) {
    this.cluster = cluster;
    this.executor = executor;
    this.onClosed = onClosed;
    session = cluster.openSession();
    view = cluster.view();
  }

  /** Disconnects the process; its session stays alive. */
  public void suspend() {
    synchronized (cluster) {
      connected = false;
      moveTo(SessionState.SUSPENDED);
      cluster.changed();
    }
  }

  /** Expires the session. A disconnected process finds out when it reconnects. */
  public void expire() {
    synchronized (cluster) {
      cluster.endSession(session);
      if (connected) {
        connected = false;
        moveTo(SessionState.LOST);
      }
      cluster.changed();
    }
  }

  /** Reconnects the process, with a new session if the previous one has expired. */
  public void resume() {
    synchronized (cluster) {
      if (!cluster.isAlive(session)) {
        moveTo(SessionState.LOST);
        session = cluster.openSession();
      }
      connected = true;
      moveTo(SessionState.CONNECTED);
      cluster.changed();
    }
  }

  /** Withholds new views, like a lagging cache. */
  public void holdViews() {
    synchronized (cluster) {
      viewsHeld = true;
    }
  }

  /** Ends {@link #holdViews}. */
  public void releaseViews() {
    synchronized (cluster) {
      viewsHeld = false;
      cluster.changed();
    }
  }

  @Override
  public void join(Member member) {
    synchronized (cluster) {
      if (!connected) {
        throw new CoordinationException("cannot register " + member.getId());
      }
      cluster.register(session, member);
      self = member;
      cluster.changed();
    }
  }

  @Override
  public void update(Member member) {
    synchronized (cluster) {
      if (self != null && self.getIncarnation() == member.getIncarnation()) {
        self = member;
        cluster.changed();
      }
    }
  }

  @Override
  public void leave() {
    synchronized (cluster) {
      Member left = self;
      self = null;
      if (left == null) {
        return;
      }
      if (!connected) {
        throw new CoordinationException("cannot remove " + left.getId());
      }
      cluster.unregister(session);
      cluster.changed();
    }
  }

  @Override
  public void campaign(String id, Consumer<Boolean> listener) {
    synchronized (cluster) {
      if (candidacy != null) {
        throw new IllegalStateException(id + " cannot join the election twice on one connection");
      }
      candidacy = new Candidacy(id, listener);
      cluster.changed();
    }
  }

  /** Reacts to the cluster's current state. The caller must hold the cluster's lock. */
  void settle() {
    boolean active = connected && !closed;
    if (active && self != null) {
      maintainRegistration(self);
      active = !closed;
    }
    Candidacy mine = candidacy;
    if (mine != null) {
      if (active) {
        cluster.addCandidate(session, mine.id());
      }
      boolean leads = active && cluster.leads(session);
      if (leads != elected) {
        elected = leads;
        dispatch(() -> Listeners.call(mine.listener(), leads));
      }
    }
    if (connected && publishScheduled.compareAndSet(false, true)) {
      dispatch(this::publish);
    }
  }

  private void maintainRegistration(Member mine) {
    Optional<InMemoryCluster.Registration> held = cluster.registration(mine.getId());
    if (held.isPresent() && held.get().session() == session && held.get().member().equals(mine)) {
      return;
    }
    if (held.isEmpty() || held.get().member().getIncarnation() == mine.getIncarnation()) {
      cluster.register(session, mine);
    } else {
      self = null;
      moveTo(SessionState.LOST);
      closed = true;
      cluster.removeCandidate(session);
    }
  }

  private void publish() {
    publishScheduled.set(false);
    ClusterView next;
    synchronized (cluster) {
      if (!connected || viewsHeld) {
        return;
      }
      next = cluster.view();
    }
    if (!next.equals(view)) {
      view = next;
      Listeners.call(viewListeners, next);
    }
  }

  @Override
  public ClusterView view() {
    return view;
  }

  @Override
  public void listen(Consumer<ClusterView> listener) {
    dispatch(() -> {
      viewListeners.add(listener);
      Listeners.call(listener, view);
    });
  }

  @Override
  public CompletableFuture<ClusterView> confirmedView(Duration timeout) {
    return request(() -> {
      synchronized (cluster) {
        return CompletableFuture.completedFuture(cluster.view());
      }
    });
  }

  @Override
  public ClusterWatch watch() {
    return this;
  }

  @Override
  public Membership membership() {
    return this;
  }

  @Override
  public Election election() {
    return this;
  }

  @Override
  public ValueStore<AssignmentTarget> assignment() {
    return store(cluster.assignments(), InMemoryCluster.ASSIGNMENT);
  }

  @Override
  public RangeStore ranges() {
    return new RangeStore() {
      @Override
      public CompletableFuture<Versioned<RangeRecord>> read(int rangeId) {
        return request(() -> cluster.ranges().read(rangeId));
      }

      @Override
      public CompletableFuture<List<RangeRecord>> all() {
        return request(cluster.ranges()::all);
      }

      @Override
      public CompletableFuture<Versioned<RangeRecord>> compareAndSet(
          int rangeId, int expectedVersion, RangeRecord record) {
        return request(() -> cluster.ranges().compareAndSet(rangeId, expectedVersion, record));
      }
    };
  }

  @Override
  public NamespaceStore namespaces() {
    return new NamespaceStore() {
      @Override
      public CompletableFuture<Versioned<NamespaceDefinition>> read(String name) {
        return request(() -> cluster.namespaces().read(name));
      }

      @Override
      public CompletableFuture<Versioned<NamespaceDefinition>> compareAndSet(
          int expectedVersion, NamespaceDefinition definition) {
        return request(() ->
            cluster
                .namespaces()
                .compareAndSet(
                    definition.getName(),
                    expectedVersion,
                    stored -> NamespaceStore.follows(stored, definition),
                    definition));
      }

      @Override
      public CompletableFuture<Void> delete(Versioned<NamespaceDefinition> stored) {
        return request(() ->
            cluster
                .namespaces()
                .delete(
                    stored.value().getName(),
                    stored.version(),
                    current -> current.getUid() == stored.value().getUid()));
      }
    };
  }

  @Override
  public CompletableFuture<Map<String, Boolean>> probeServers(Set<String> serving) {
    return CompletableFuture.completedFuture(Map.of());
  }

  @Override
  public ValueStore<Maintenance> maintenance() {
    return store(cluster.maintenance, InMemoryCluster.MAINTENANCE);
  }

  private <T> ValueStore<T> store(InMemoryValues<String, T> values, String key) {
    return new ValueStore<>() {
      @Override
      public CompletableFuture<Versioned<T>> read() {
        return request(() -> values.read(key));
      }

      @Override
      public CompletableFuture<Versioned<T>> compareAndSet(int expectedVersion, T value) {
        return request(() -> values.compareAndSet(key, expectedVersion, value));
      }
    };
  }

  @Override
  public DeliveryStore deliveries() {
    return new DeliveryStore() {
      @Override
      public CompletableFuture<ByteString> signingKey() {
        return request(() -> CompletableFuture.completedFuture(cluster.signingKey()));
      }

      @Override
      public CompletableFuture<Versioned<RangeDeliveries>> read(int rangeId) {
        return request(() -> cluster.deliveries().read(rangeId));
      }

      @Override
      public CompletableFuture<List<RangeDeliveries>> all() {
        return request(() ->
            CompletableFuture.completedFuture(List.copyOf(cluster.deliveries().all().values())));
      }

      @Override
      public CompletableFuture<Versioned<RangeDeliveries>> compareAndSet(
          int rangeId, int expectedVersion, RangeDeliveries next) {
        return request(() -> cluster.deliveries().compareAndSet(rangeId, expectedVersion, next));
      }
    };
  }

  @Override
  public SnapshotStore snapshots() {
    return new SnapshotStore() {
      @Override
      public CompletableFuture<List<String>> names() {
        return request(() ->
            CompletableFuture.completedFuture(
                cluster.snapshots().all().keySet().stream().sorted().toList()));
      }

      @Override
      public CompletableFuture<Versioned<NamedSnapshot>> read(String name) {
        return request(() -> cluster.snapshots().read(name));
      }

      @Override
      public CompletableFuture<Versioned<NamedSnapshot>> compareAndSet(
          Versioned<NamedSnapshot> stored, NamedSnapshot snapshot) {
        return request(() ->
            cluster
                .snapshots()
                .compareAndSet(
                    snapshot.getName(),
                    stored.version(),
                    current -> current.getId() == stored.value().getId(),
                    snapshot));
      }

      @Override
      public CompletableFuture<Void> delete(Versioned<NamedSnapshot> stored) {
        return request(() ->
            cluster
                .snapshots()
                .delete(
                    stored.value().getName(),
                    stored.version(),
                    current -> current.getId() == stored.value().getId()));
      }
    };
  }

  @Override
  public CompletableFuture<Epochs> currentEpochs() {
    Epochs epochs = id -> CompletableFuture.completedFuture(cluster.ranges().record(id).getEpoch());
    return request(() -> CompletableFuture.completedFuture(epochs));
  }

  @Override
  public SessionState sessionState() {
    return state;
  }

  @Override
  public void listenToSession(Consumer<SessionState> listener) {
    sessionListeners.add(listener);
  }

  @Override
  public void close() {
    synchronized (cluster) {
      self = null;
      connected = false;
      cluster.endSession(session);
      cluster.changed();
      cluster.disconnect(this);
      state = SessionState.LOST;
      closed = true;
    }
    onClosed.run();
  }

  private void moveTo(SessionState next) {
    if (!closed && state != next) {
      state = next;
      dispatch(() -> Listeners.call(sessionListeners, next));
    }
  }

  private <T> CompletableFuture<T> request(Supplier<CompletableFuture<T>> call) {
    boolean reachable;
    synchronized (cluster) {
      reachable = connected;
    }
    CompletableFuture<T> outcome =
        reachable
            ? call.get()
            : CompletableFuture.failedFuture(new CoordinationException("out of touch"));
    CompletableFuture<T> response = new CompletableFuture<>();
    outcome.whenComplete((value, failure) -> {
      Runnable completion =
          () -> {
            if (failure == null) {
              response.complete(value);
            } else {
              response.completeExceptionally(failure);
            }
          };
      try {
        executor.execute(completion);
      } catch (RejectedExecutionException e) {
        completion.run();
      }
    });
    return response;
  }

  private void dispatch(Runnable notification) {
    try {
      executor.execute(notification);
    } catch (RejectedExecutionException e) {
      // Closed: drop the notification.
    }
  }
}
