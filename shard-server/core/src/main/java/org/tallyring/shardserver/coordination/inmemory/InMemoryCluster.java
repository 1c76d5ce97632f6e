package org.tallyring.shardserver.coordination.inmemory;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NewCluster;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * The in-memory state of one cluster's coordination service. Each connected {@link
 * InMemoryCoordination} represents a process, with a session that a test can break. Thread-safe.
 *
 * <p>This object's lock also guards all its processes. After each change, every process reacts
 * synchronously (renews its registration, becomes leader, schedules a view) and notifies its
 * listeners on its executor. This repeats until no process changes anything.
 */
public final class InMemoryCluster {

  static final String ASSIGNMENT = "assignment";
  static final String MAINTENANCE = "tasks";

  record Registration(long session, Member member) {}

  private record Candidate(long session, String id) {}

  private final InMemoryRangeStore ranges = new InMemoryRangeStore(this::changed);
  private final InMemoryValues<String, AssignmentTarget> assignments =
      new InMemoryValues<>(AssignmentTarget.getDefaultInstance(), this::changed);
  private final InMemoryValues<String, NamespaceDefinition> namespaces =
      new InMemoryValues<>(NamespaceDefinition.getDefaultInstance(), this::changed);
  private final InMemoryValues<String, NamedSnapshot> snapshots =
      new InMemoryValues<>(NamedSnapshot.getDefaultInstance(), this::changed);
  private final InMemoryValues<Integer, RangeDeliveries> deliveries =
      new InMemoryValues<>(RangeDeliveries.getDefaultInstance(), () -> {});
  final InMemoryValues<String, Maintenance> maintenance =
      new InMemoryValues<>(Maintenance.getDefaultInstance(), this::changed);
  private final ByteString signingKey = NewCluster.signingKey();
  private final List<InMemoryCoordination> processes = new CopyOnWriteArrayList<>();
  private final Set<Long> sessions = new HashSet<>();
  private final SortedMap<String, Registration> registrations = new TreeMap<>();
  private final List<Candidate> candidates = new ArrayList<>();
  private ClusterConfig config = ClusterConfig.getDefaultInstance();
  private long lastSession;
  private boolean splitBrain;
  private boolean unsettled;

  /** Sets a custom configuration. Call before any process connects. */
  synchronized void create(ClusterConfig config) {
    this.config = config;
  }

  /** Connects a process whose callbacks run on a dedicated thread. */
  public InMemoryCoordination connect(int rangeCount) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(
            new ThreadFactoryBuilder()
                .setNameFormat("coordination-in-memory")
                .setDaemon(true)
                .build());
    return connect(rangeCount, thread, thread::shutdown);
  }

  /** Connects a process whose callbacks run on the given serial executor. */
  public InMemoryCoordination connect(int rangeCount, Executor executor) {
    return connect(rangeCount, executor, () -> {});
  }

  private synchronized InMemoryCoordination connect(
      int rangeCount, Executor executor, Runnable onClosed) {
    if (config.getRangeCount() == 0) {
      config = NewCluster.configuration(rangeCount);
    }
    NewCluster.requireSameHash("in memory", config);
    config = NewCluster.withId(config);
    NamespaceDefinition byDefault = NewCluster.defaultNamespace();
    if (namespaces.stored(byDefault.getName()).version() == Versioned.ABSENT) {
      namespaces.tamper(byDefault.getName(), none -> byDefault);
    }
    InMemoryCoordination process = new InMemoryCoordination(this, executor, onClosed);
    processes.add(process);
    return process;
  }

  /** The assignment, under the single key {@value #ASSIGNMENT}. */
  public InMemoryValues<String, AssignmentTarget> assignments() {
    return assignments;
  }

  /** Overwrites the assignment, bypassing the controller. */
  public void assign(AssignmentTarget target) {
    assignments.tamper(ASSIGNMENT, before -> target);
  }

  public Versioned<AssignmentTarget> assignment() {
    return assignments.stored(ASSIGNMENT);
  }

  public InMemoryRangeStore ranges() {
    return ranges;
  }

  public InMemoryValues<String, NamespaceDefinition> namespaces() {
    return namespaces;
  }

  /** Webhook delivery progress, by range. */
  public InMemoryValues<Integer, RangeDeliveries> deliveries() {
    return deliveries;
  }

  ByteString signingKey() {
    return signingKey;
  }

  public InMemoryValues<String, NamedSnapshot> snapshots() {
    return snapshots;
  }

  /** Makes all candidates believe that they are the leader, as pauses and lost messages can. */
  public synchronized void electEverybody() {
    splitBrain = true;
    changed();
  }

  synchronized ClusterView view() {
    SortedMap<String, Member> members = new TreeMap<>();
    registrations.forEach((id, registration) -> members.put(id, registration.member()));
    return ClusterView.of(
            config,
            members,
            candidates.stream().map(candidate -> candidate.id()).toList(),
            assignment(),
            IntStream.range(0, config.getRangeCount()).mapToObj(ranges::record).toList(),
            namespaces.all())
        .withMaintenance(maintenance.stored(MAINTENANCE).value());
  }

  synchronized void changed() {
    do {
      unsettled = false;
      processes.forEach(InMemoryCoordination::settle);
    } while (unsettled);
  }

  synchronized long openSession() {
    sessions.add(++lastSession);
    return lastSession;
  }

  synchronized boolean isAlive(long session) {
    return sessions.contains(session);
  }

  /** Ends a session, and with it its registration and candidacy. */
  synchronized void endSession(long session) {
    sessions.remove(session);
    unregister(session);
    removeCandidate(session);
  }

  synchronized Optional<Registration> registration(String id) {
    return Optional.ofNullable(registrations.get(id));
  }

  synchronized void register(long session, Member member) {
    registrations.put(member.getId(), new Registration(session, member));
    unsettled = true;
  }

  synchronized void unregister(long session) {
    unsettled |= registrations.values().removeIf(held -> held.session() == session);
  }

  /** Appends a session to the election queue, unless it is already in it. */
  synchronized void addCandidate(long session, String id) {
    if (candidates.stream().noneMatch(candidate -> candidate.session() == session)) {
      candidates.add(new Candidate(session, id));
      unsettled = true;
    }
  }

  synchronized void removeCandidate(long session) {
    unsettled |= candidates.removeIf(candidate -> candidate.session() == session);
  }

  synchronized boolean leads(long session) {
    return splitBrain || (!candidates.isEmpty() && candidates.get(0).session() == session);
  }

  synchronized void disconnect(InMemoryCoordination process) {
    processes.remove(process);
  }
}
