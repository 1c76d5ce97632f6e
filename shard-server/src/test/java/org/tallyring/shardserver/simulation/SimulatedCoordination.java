package org.tallyring.shardserver.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Election;
import org.tallyring.shardserver.coordination.Membership;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;

/**
 * A process's connection to a {@link SimulatedZooKeeper}. Requests, responses and views cross the
 * network. Joining and leaving block in the real client, and take no time here.
 */
final class SimulatedCoordination implements Coordination, ClusterWatch, Membership {
  static final String WRITES = "coordination writes";
  static final String READS = "coordination reads";

  /** The default session timeout of 6 s. A client disconnects after 2/3 of it. */
  private static final int EXPIRY_TICKS = 12;

  private static final int DISCONNECT_TICKS = 8;

  private final SimulatedZooKeeper server;
  final SimulatedProcess process;
  private final SimulatedThread thread;
  private final Trace trace;
  private final Link outbound;
  private final Link inbound;

  /** The server's side of the session. */
  private final InMemoryCoordination session;

  private final List<Consumer<ClusterView>> viewListeners = new ArrayList<>();
  private final List<Consumer<SessionState>> sessionListeners = new CopyOnWriteArrayList<>();
  private volatile ClusterView view;
  private volatile SessionState state = SessionState.CONNECTED;
  private volatile boolean closed;
  private ClusterView received;
  private @Nullable Member lastUpdate;
  private int silentTicks;

  SimulatedCoordination(SimulatedZooKeeper server, SimulatedProcess process) {
    this.server = server;
    this.process = process;
    thread = process.newThread();
    trace = process.timeline.trace;
    outbound = process.linkTo(server.port.process);
    inbound = server.port.process.linkTo(process);
    session = server.state.connect(server.view().ranges().size(), Runnable::run);
    session.holdViews();
    session.listenToSession(next -> thread.execute(() -> moveTo(next)));
    view = session.view();
    received = view;
  }

  /** Disconnects, expires or resumes the session, as the heartbeats of a real client would. */
  void tick() {
    boolean serverRuns = server.port.process.isRunning();
    if (serverRuns && process.isRunning() && outbound.isOpen() && inbound.isOpen()) {
      silentTicks = 0;
      if (session.sessionState() != SessionState.CONNECTED) {
        session.resume();
        send(server.view());
      }
    } else if (++silentTicks == DISCONNECT_TICKS) {
      session.suspend();
    } else if (silentTicks >= EXPIRY_TICKS && serverRuns) {
      if (process.hasExited()) {
        close();
      } else {
        expire();
      }
    }
  }

  @Override
  public boolean isResponsive() {
    return state == SessionState.CONNECTED && silentTicks == 0;
  }

  /** Ends the session. The process gets a new one at the next tick at which it is reachable. */
  void expire() {
    session.expire();
  }

  void send(ClusterView next) {
    if (session.sessionState() != SessionState.SUSPENDED) {
      inbound.send(() -> {
        received = next;
        thread.execute(this::publish);
      });
    }
  }

  private void publish() {
    if (!closed && !received.equals(view)) {
      view = received;
      viewListeners.forEach(listener -> deliver(listener, view));
    }
  }

  private void moveTo(SessionState next) {
    if (!closed) {
      trace.note("%s: session %s", process.name, next.name());
      state = next;
      sessionListeners.forEach(listener -> deliver(listener, next));
    }
  }

  private static <T> void deliver(Consumer<T> listener, T event) {
    try {
      listener.accept(event);
    } catch (RuntimeException e) {
      LoggerFactory.getLogger(SimulatedCoordination.class).error("A listener failed", e);
    }
  }

  private <T> CompletableFuture<T> request(String kind, Supplier<CompletableFuture<T>> handler) {
    trace.count(kind);
    return server
        .port
        .call(thread, handler)
        .exceptionallyCompose(failure ->
            failedFuture(
                failure instanceof TimeoutException
                    ? new CoordinationException("connection lost")
                    : failure));
  }

  /** Sends each call of a store over the network. */
  @SuppressWarnings("unchecked") // The proxy passes on the values of the store.
  private <T> ValueStore<T> remote(ValueStore<T> store) {
    return remote(ValueStore.class, store);
  }

  private <S> S remote(Class<S> type, S store) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                request(
                    List.of("compareAndSet", "delete").contains(method.getName()) ? WRITES : READS,
                    () -> invoke(store, method, arguments))));
  }

  private static CompletableFuture<?> invoke(Object store, Method method, Object[] arguments) {
    try {
      return (CompletableFuture<?>) method.invoke(store, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + method, e);
    }
  }

  @Override
  public ClusterView view() {
    return view;
  }

  @Override
  public CompletableFuture<ClusterView> confirmedView(Duration timeout) {
    return request(READS, () -> session.watch().confirmedView(timeout));
  }

  @Override
  public void listen(Consumer<ClusterView> listener) {
    thread.execute(() -> {
      viewListeners.add(listener);
      deliver(listener, view);
    });
  }

  @Override
  public void join(Member member) {
    trace.count(WRITES);
    lastUpdate = member;
    session.join(member);
  }

  @Override
  public void update(Member member) {
    if (lastUpdate != null && !member.equals(lastUpdate)) {
      lastUpdate = member;
      var _ =
          request(
              WRITES,
              () -> {
                session.update(member);
                return completedFuture(true);
              });
    }
  }

  @Override
  public void leave() {
    trace.count(WRITES);
    session.leave();
  }

  @Override
  public Election election() {
    return (id, listener) -> {
      trace.count(WRITES);
      session.campaign(id, leads -> thread.execute(() -> deliver(listener, leads)));
    };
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
  public ValueStore<AssignmentTarget> assignment() {
    return remote(session.assignment());
  }

  @Override
  public RangeStore ranges() {
    return remote(RangeStore.class, session.ranges());
  }

  @Override
  public NamespaceStore namespaces() {
    return remote(NamespaceStore.class, session.namespaces());
  }

  @Override
  public SnapshotStore snapshots() {
    return remote(SnapshotStore.class, session.snapshots());
  }

  @Override
  public DeliveryStore deliveries() {
    return remote(DeliveryStore.class, session.deliveries());
  }

  @Override
  public CompletableFuture<Map<String, Boolean>> probeServers(Set<String> serving) {
    return session.probeServers(serving);
  }

  @Override
  public ValueStore<Maintenance> maintenance() {
    return remote(session.maintenance());
  }

  @Override
  public CompletableFuture<Epochs> currentEpochs() {
    return request(READS, () -> session.currentEpochs().thenApply(this::asOfNow));
  }

  /** The client learns of a later claim only from a notification. */
  private Epochs asOfNow(Epochs live) {
    long[] epochs = new long[view.ranges().size()];
    Arrays.setAll(epochs, rangeId -> live.of(rangeId).join());
    return rangeId ->
        CompletableFuture.completedFuture(
            Math.max(epochs[rangeId], received.ranges().get(rangeId).getEpoch()));
  }

  @Override
  public SessionState sessionState() {
    return closed ? SessionState.LOST : state;
  }

  @Override
  public void listenToSession(Consumer<SessionState> listener) {
    sessionListeners.add(listener);
  }

  @Override
  public void close() {
    trace.count(WRITES);
    closed = true;
    server.disconnect(this);
    session.close();
  }
}
