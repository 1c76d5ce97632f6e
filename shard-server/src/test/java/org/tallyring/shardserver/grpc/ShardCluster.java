package org.tallyring.shardserver.grpc;

import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.inprocess.InProcessServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.controller.Rebalancer.Rebalancing;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.RangeLoops;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.PeerHandOffs;
import org.tallyring.shardserver.shard.RangeListing;
import org.tallyring.shardserver.status.StatusReports;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.planning.AssignmentPlan;
import org.tallyring.topology.planning.Move;
import org.tallyring.topology.planning.Reason;
import org.tallyring.topology.range.RangeTable;

/**
 * Two in-process shards with all services, in-memory journals and a clock that starts at {@link
 * #NOW}. Of four ranges, the first shard serves 0 and 1, the second serves 2, and 3 has no owner.
 */
public final class ShardCluster {

  public static final String FIRST = "shard-1";
  public static final String SECOND = "shard-2";
  static final int UNOWNED = 3;

  /** 2024-02-29T12:30:00Z. */
  static final long NOW = 1_709_209_800_000L;

  static final RangeTable TABLE = new RangeTable(4);

  /**
   * Its revision is no newer than that of a range without definitions, so only batches are
   * journaled.
   */
  public static final NamespaceDefinition DEFAULT =
      NamespaceDefinition.newBuilder()
          .setName("default")
          .setUid(1)
          .setRevision(EngineReads.UNDEFINED)
          .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
          .build();

  public final InMemoryCluster coordination = new InMemoryCluster();
  private final Map<String, InMemoryCoordination> connections = new LinkedHashMap<>();
  private final Map<String, Member> members = new LinkedHashMap<>();
  private final String[] owners = {"", "", "", ""};
  private @Nullable InMemoryCoordination candidate;
  public final InMemoryJournals journals;
  final InMemoryArchive archive = new InMemoryArchive();
  private final InProcessGrpc grpc;
  private final RangeSettings settings;
  private final int loopsPerShard;
  private final Map<String, ShardRanges> ranges = new LinkedHashMap<>();
  private final Map<String, ShardServices> services = new LinkedHashMap<>();
  private final Map<String, ScheduledExecutorService> schedulers = new LinkedHashMap<>();

  private final AtomicLong leaseNanos = new AtomicLong();
  private volatile long nowMillis = NOW;

  /** What the shards know of the bookies' disks. */
  volatile Optional<DiskShortage> disks = Optional.empty();

  /** The shards whose controllers received a rebalance request, with "dry" for a dry run. */
  public final List<String> rebalanced = new CopyOnWriteArrayList<>();

  /** The methods that were called with a deadline. */
  final List<String> withDeadline = new CopyOnWriteArrayList<>();

  public ShardCluster(InProcessGrpc grpc) {
    this(grpc, RangeSettings.DEFAULT);
  }

  ShardCluster(InProcessGrpc grpc, RangeSettings settings) {
    this(grpc, settings, 1);
  }

  public ShardCluster(InProcessGrpc grpc, RangeSettings settings, int loopsPerShard) {
    this.loopsPerShard = loopsPerShard;
    this.grpc = grpc;
    this.settings = settings;
    ExecutorService acks = Executors.newSingleThreadExecutor();
    grpc.closeAtEnd(acks::shutdownNow);
    journals = new InMemoryJournals(coordination.ranges(), acks);
    start(FIRST);
    start(SECOND);
    assign(0, FIRST);
    assign(1, FIRST);
    assign(2, SECOND);
  }

  /** Advances the shards' clocks. */
  public void pass(Duration time) {
    nowMillis += time.toMillis();
  }

  /** Lets all read leases expire, as a process pause does. */
  void outliveLeases() {
    leaseNanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
  }

  /** Raises a range's epoch during a pause of its owner, which is not notified. */
  void claimDuringPause(int rangeId) {
    Versioned<RangeRecord> stored = coordination.ranges().read(rangeId).join();
    RangeRecord claimed =
        stored.value().toBuilder().setEpoch(stored.value().getEpoch() + 1).build();
    coordination.ranges().compareAndSet(rangeId, stored.version(), claimed).join();
    outliveLeases();
  }

  private void start(String id) {
    ShardMeters meters = new ShardMeters(new SimpleMeterRegistry(), id);
    InMemoryCoordination connection = coordination.connect(TABLE.rangeCount(), Runnable::run);
    coordination.namespaces().tamper(DEFAULT.getName(), before -> DEFAULT);
    connection.holdViews();
    connections.put(id, connection);
    Environment environment =
        new SystemEnvironment(
            ShardClock.trusting(() -> Instant.ofEpochMilli(nowMillis)),
            StateMemory.ofProcess(),
            AdmissionControl.ofProcess()::watch);
    RangeLoops loops = new RangeLoops(id, loopsPerShard, environment);
    grpc.closeAtEnd(loops);
    ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    grpc.closeAtEnd(scheduler::shutdownNow);
    schedulers.put(id, scheduler);
    ReadLeases leases =
        new ReadLeases(
            leaseNanos::get,
            InstantSource.fixed(Instant.EPOCH),
            (task, delay) ->
                environment.timer().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS),
            connection::currentEpochs,
            rangeId -> 0);
    var context =
        new ShardContext(id, TABLE, settings, environment, meters, leases).withDisks(() -> disks);
    ShardRanges held =
        new ShardRanges(
            context,
            journals,
            new PeerHandOffs(id, connection, grpc.peers()),
            connection.namespaces(),
            loops,
            scheduler);
    ranges.put(id, held);
    String address = InProcessServerBuilder.generateName();
    PeerChannels peers = grpc.peers();
    ShardServices served =
        new ShardServices(
            "test",
            new ShardRouting("main", context, held, connection, peers, scheduler),
            new ClusterAdmin(
                new RangeListing(id, connection, held, peers::listRanges),
                dryRun -> rebalance(id, dryRun),
                journals,
                new StatusReports.Observer(
                    "test", id, false, GetStatusResponse::getDefaultInstance, Map::of)),
            archive,
            Runnable::run,
            ServerSecurity.NONE,
            new InFlightCalls(Integer.MAX_VALUE),
            new CallAdmitter(
                AdmissionControl.ofProcess(),
                new SimpleMeterRegistry(),
                id,
                CompletableFuture::completedFuture));
    services.put(id, served);
    grpc.serve(
        address,
        builder ->
            served
                .addTo(builder)
                .intercept(
                    new ServerInterceptor() {
                      @Override
                      public <Q, R> ServerCall.Listener<Q> interceptCall(
                          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                        if (Context.current().getDeadline() != null) {
                          withDeadline.add(call.getMethodDescriptor().getFullMethodName());
                        }
                        return next.startCall(call, headers);
                      }
                    }));
    join(
        Member.newBuilder()
            .setStorageFormat(StorageFormat.LATEST)
            .setId(id)
            .setAddress(address)
            .setWeight(1)
            .setState(MemberState.MEMBER_STATE_ACTIVE)
            .setIncarnation(id.hashCode())
            .build());
  }

  private CompletableFuture<Rebalancing> rebalance(String id, boolean dryRun) {
    rebalanced.add(id + (dryRun ? " dry" : ""));
    return CompletableFuture.completedFuture(
        new Rebalancing(
            new AssignmentPlan(
                Assignment.empty(4), List.of(new Move(2, SECOND, FIRST, Reason.HEAVY))),
            1,
            true,
            List.of(
                Decision.newBuilder().setReason("older").build(),
                Decision.newBuilder().setReason("newer").build())));
  }

  private void join(Member member) {
    members.put(member.getId(), member);
    connection(member.getId()).join(member);
  }

  /**
   * A shard's coordination connection. Its view changes only on {@link #tell}, so tests can keep it
   * stale.
   */
  public InMemoryCoordination connection(String id) {
    return of(connections, id);
  }

  /** Publishes the current state to the views of both shards. */
  public void tell() {
    for (InMemoryCoordination connection : connections.values()) {
      connection.releaseViews();
      connection.holdViews();
    }
  }

  /** Makes a shard's ranges react to each change at once, until the next {@link #tell}. */
  void followViews(String id) {
    of(ranges, id).reconcile(connection(id).view());
    connection(id).listen(of(ranges, id)::reconcile);
    connection(id).releaseViews();
  }

  /** Elects another controller and publishes the change. */
  public void elect(String id) {
    if (candidate != null) {
      candidate.close();
    }
    candidate = coordination.connect(TABLE.rangeCount(), Runnable::run);
    candidate.campaign(id, leads -> {});
    tell();
  }

  /** Assigns a range to a shard, waits until it is served, and publishes the change. */
  public void assign(int rangeId, String owner) {
    reassign(rangeId, owner);
    ShardRanges held = of(ranges, owner);
    await()
        .pollInterval(5, TimeUnit.MILLISECONDS)
        .until(() ->
            held.find(rangeId).map(range -> range.state() == RangeState.SERVING).orElse(false));
    tell();
  }

  /** Changes the assignment of a range, without waiting for the shards. */
  void reassign(int rangeId, String owner) {
    owners[rangeId] = owner;
    coordination.assign(AssignmentTarget.newBuilder().addAllOwners(List.of(owners)).build());
    tell();
    ranges.forEach((id, held) -> held.reconcile(connection(id).view()));
  }

  /** Unassigns a range and waits until no shard holds it. */
  void abandon(int rangeId) {
    reassign(rangeId, "");
    await()
        .pollInterval(5, TimeUnit.MILLISECONDS)
        .until(() -> ranges.values().stream().allMatch(held -> held.find(rangeId).isEmpty()));
    tell();
  }

  /** Delays a shard's scheduled tasks until the latch is released. */
  public CountDownLatch holdTimers(String id) {
    CountDownLatch held = new CountDownLatch(1);
    of(schedulers, id).execute(() -> Uninterruptibles.awaitUninterruptibly(held));
    return held;
  }

  /** Delays the named snapshots of a shard's ranges, until the latch is counted down. */
  CountDownLatch holdScanner(String id) {
    CountDownLatch held = new CountDownLatch(1);
    of(ranges, id).scanner().execute(() -> Uninterruptibles.awaitUninterruptibly(held));
    return held;
  }

  /** Makes a shard unreachable while it remains a member. */
  public void unplug(String id) {
    join(of(members, id).toBuilder().setAddress("nowhere").build());
    tell();
  }

  /** Makes a shard accept calls without ever responding, while it remains a member. */
  void pause(String id) {
    String address = InProcessServerBuilder.generateName();
    ServerInterceptor silent =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return new ServerCall.Listener<>() {};
          }
        };
    grpc.serve(address, builder -> services(id).addTo(builder).intercept(silent));
    join(of(members, id).toBuilder().setAddress(address).build());
    tell();
  }

  /** Removes a shard from the members, and publishes the change. */
  void drop(String id) {
    connection(id).leave();
    tell();
  }

  /** Registers both shards as running in one process. */
  void connectColocated() {
    services.values().forEach(each -> each.setColocated(List.copyOf(services.values())));
  }

  public CompletableFuture<CollectTopKResponse> collectTopK(String id, CollectTopKRequest request) {
    return Objects.requireNonNull(
            services(id).directMethods().find(RangeServiceGrpc.getCollectTopKMethod()))
        .start(request, Deadline.after(1, TimeUnit.MINUTES), () -> false);
  }

  ShardServices services(String id) {
    return of(services, id);
  }

  public RangeHandle range(String id, int rangeId) {
    return of(ranges, id).find(rangeId).orElseThrow();
  }

  String address(String id) {
    return of(members, id).getAddress();
  }

  private static <T> T of(Map<String, T> shards, String id) {
    return Objects.requireNonNull(shards.get(id), id);
  }

  public Channel channel(String id) {
    return grpc.channel(address(id));
  }

  /** Returns the n-th key of a namespace that hashes to a range. */
  public static ByteString key(String namespace, int rangeId, int n) {
    KeyHash hash = new KeyHash(namespace);
    int found = -1;
    for (int i = 0; ; i++) {
      ByteString key = ByteString.copyFromUtf8("key-" + i);
      if (TABLE.rangeOf(hash.hash(key.toByteArray())) == rangeId && ++found == n) {
        return key;
      }
    }
  }

  public static ByteString key(int rangeId) {
    return key("default", rangeId, 0);
  }

  static ByteString session(int number) {
    return ByteString.copyFrom(ByteBuffer.allocate(16).putInt(number).array());
  }

  /** One increment of one click. */
  static RecordStreamRequest batch(String namespace, int rangeId, long sequence) {
    ByteString key = rangeId < TABLE.rangeCount() ? key(namespace, rangeId, 0) : key(0);
    return RecordStreamRequest.newBuilder()
        .setSessionId(session(1))
        .setBatch(
            RecordBatch.newBuilder()
                .setNamespace(namespace)
                .setRangeId(rangeId)
                .setSequence(sequence)
                .addMetrics("clicks")
                .setKeys(key)
                .addKeyLengths(key.size()))
        .build();
  }

  static RecordStreamRequest batch(int rangeId, long sequence) {
    return batch("default", rangeId, sequence);
  }
}
