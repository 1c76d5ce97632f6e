package org.tallyring.shardserver.server;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.rpc.authentication.SecurityMeters;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;
import org.tallyring.rpc.overload.LoadMeters;
import org.tallyring.shardserver.alert.Alerts;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.failure.PeerMonitor;
import org.tallyring.shardserver.grpc.CallThreads;
import org.tallyring.shardserver.grpc.ClusterAdmin;
import org.tallyring.shardserver.grpc.ShardEndpoint;
import org.tallyring.shardserver.grpc.ShardRouting;
import org.tallyring.shardserver.grpc.ShardServices;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.UsageSampler;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.EventSource;
import org.tallyring.shardserver.peer.ClusterHeader;
import org.tallyring.shardserver.shard.Problem;
import org.tallyring.shardserver.shard.Shard;
import org.tallyring.shardserver.shard.ShardHealth;
import org.tallyring.shardserver.status.StatusReports;
import org.tallyring.transport.call.LocalShard;
import org.tallyring.transport.credential.Credentials;

/** Serves a {@link Shard} over gRPC, and runs its webhooks and its replica monitor. */
public final class ShardServer implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ShardServer.class);

  /** From the jar's manifest; empty if the class is not in a jar. */
  private static final String VERSION =
      Objects.requireNonNullElse(ShardServer.class.getPackage().getImplementationVersion(), "");

  private static final long RELEASE_SECONDS = 10;

  /** The first heartbeats may time out in a process that has just started. */
  private static final int CLOCK_ATTEMPTS = 5;

  private final ShardServerSettings settings;
  private final Coordination coordination;
  private final ShardClock clock;
  private final GrpcPeers peers;
  private final AdmissionControl admission;
  private final Shard shard;
  private final ShardServices services;
  private final ShardEndpoint endpoint;
  private final UsageSampler usageSampler;
  private final Alerts alerts;
  private final ReplicaMonitor replicas;
  private final ShardDrain drain;

  private ShardServer(
      ShardServerSettings settings,
      Coordination coordination,
      RangeJournals journals,
      SnapshotArchive archive,
      ShardClock clock,
      MeterRegistry registry) {
    this.settings = settings;
    this.coordination = coordination;
    this.clock = clock;
    this.peers =
        new GrpcPeers(settings.shardId(), coordination.watch(), settings.security().peers());
    this.admission = AdmissionControl.ofProcess();
    var environment = new SystemEnvironment(clock, StateMemory.ofProcess(), admission::watch);
    this.shard = new Shard(settings.shard(), coordination, journals, peers, environment, registry);
    ShardRanges ranges = shard.ranges();
    ShardMeters meters = shard.context().meters();
    ScheduledExecutorService scheduler = shard.scheduler();
    this.replicas =
        new ReplicaMonitor(
            journals.bookies(),
            coordination.watch().view().config().getRangeCount(),
            () -> coordination.watch().view().controller().equals(settings.shardId()),
            settings.copyBytesPerSecond(),
            System::nanoTime);
    this.usageSampler = new UsageSampler(ranges, meters, settings.maxExportedMetrics(), scheduler);
    var calls = new InFlightCalls(settings.limits().calls());
    var threads = new CallThreads(settings.shardId(), !settings.shard().isSingleProcess());
    var routing =
        new ShardRouting(
            settings.cluster(), shard.context(), ranges, coordination, peers.channels(), scheduler);
    this.services =
        new ShardServices(
            settings.cluster(),
            routing,
            new ClusterAdmin(
                shard.listing(),
                shard.controller(),
                journals,
                new StatusReports.Observer(
                    settings.cluster(),
                    settings.shardId(),
                    settings.shard().isSingleProcess(),
                    this::localStatus,
                    shard.controller()::onProbation)),
            archive,
            threads.others(),
            settings.security(),
            calls,
            new CallAdmitter(admission, registry, settings.shardId(), routing::findNamespace));
    var address = new InetSocketAddress(settings.listen(), settings.port());
    this.endpoint =
        new ShardEndpoint(
            address,
            services,
            threads,
            settings.security(),
            settings.limits(),
            new ClusterHeader(coordination.watch().view().config().getId()));
    this.drain = new ShardDrain(settings.shardId(), coordination);
    this.alerts =
        new Alerts(
            settings.shardId(),
            rangeId -> ranges.find(rangeId).map(EventSource.class::cast),
            coordination.deliveries(),
            routing.webhooks(),
            scheduler,
            clock,
            registry);
    SecurityMeters.register(registry, settings.security(), settings.listen());
    LoadMeters.register(
        registry, settings.shardId(), settings.limits(), calls, endpoint::connections);
    ShardGauges.register(registry, settings.shardId(), settings.zone(), shard, endpoint, clock);
  }

  /**
   * Starts a shard. When this returns it listens and is a member; its ranges follow as the
   * controller assigns them.
   *
   * @param archive where named snapshots are stored
   * @param registry where the shard's meters are registered; shards may share one
   * @throws IOException if the port cannot be bound
   * @throws IllegalStateException if another live shard has the same id
   */
  public static ShardServer start(
      ShardServerSettings settings,
      Coordination coordination,
      RangeJournals journals,
      SnapshotArchive archive,
      ShardClock clock,
      MeterRegistry registry)
      throws IOException {
    ShardServer server =
        new ShardServer(settings, coordination, journals, archive, clock, registry);
    try {
      server.start();
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
    return server;
  }

  /**
   * Connects the shards of one process. Each then accepts increments and lookups for all their
   * ranges without an RPC, so clients send one message instead of one per shard.
   *
   * @param neighbours shards with the same cluster, clock and access rules
   */
  public static void connectColocated(List<ShardServer> neighbours) {
    List<ShardServices> colocated = neighbours.stream().map(each -> each.services).toList();
    for (ShardServer server : neighbours) {
      server.services.setColocated(colocated);
    }
  }

  /**
   * Rejects a duplicate id, since two live shards would take the ranges from each other forever. A
   * member with this id is usually just a stale registration.
   */
  private void requireUniqueId(String address) {
    Member sameId = coordination.watch().view().registered().get(settings.shardId());
    // No other live process can have this shard's address.
    if (sameId != null
        && !sameId.getAddress().equals(address)
        && peers.channels().isRunning(settings.shardId(), sameId.getAddress())) {
      throw new IllegalStateException(
          "shard.id "
              + settings.shardId()
              + " is already used by the live shard at "
              + sameId.getAddress()
              + ". Give every shard a unique id");
    }
  }

  /** Blocks for a few seconds at most, so that a wrong clock is outvoted before the shard joins. */
  private void compareClocks() {
    boolean complete = settings.shard().isSingleProcess();
    for (int i = 0; i < CLOCK_ATTEMPTS && !complete; i++) {
      complete = shard.compareClocks().join();
    }
  }

  private void start() throws IOException {
    String address = settings.host() + ":" + endpoint.start();
    requireUniqueId(address);
    compareClocks();
    Member fixed =
        Member.newBuilder()
            .setAddress(address)
            .setVersion(VERSION)
            .setBookieId(settings.node().bookieId())
            .setVoter(settings.node().voterId() > 0)
            .setVoterId(settings.node().voterId())
            .setWarning(settings.security().warning(settings.listen()).orElse(""))
            .build();
    shard.start(() -> withCurrentState(fixed));
    coordination.watch().listen(this::changed);
    replicas.start(shard::updateRegistration);
    usageSampler.start();
    watchSecurityFiles();
    log.info("{} is listening on {}", settings.shardId(), address);
  }

  private Member withCurrentState(Member fixed) {
    Member.Builder member = fixed.toBuilder();
    settings
        .security()
        .certificateExpiry()
        .ifPresent(end -> member.setCertificateEndMillis(end.toEpochMilli()));
    replicas.latest().ifPresent(member::setStoredReplicas);
    return member.build();
  }

  private void changed(ClusterView view) {
    services.healthy(shard.servesItsShare(view));
    alerts.follow(view);
  }

  private void reloadSecurityFiles() {
    settings.security().reload();
    shard.updateRegistration();
  }

  private void watchSecurityFiles() {
    ServerSecurity security = settings.security();
    security
        .warning(settings.listen())
        .ifPresent(warning -> log.warn("{}: {}", settings.shardId(), warning));
    if (security.isFromFiles()) {
      shard.repeat(this::reloadSecurityFiles, Credentials.READ_EVERY);
    }
  }

  /** Whether the shard serves its assigned ranges and can reach its dependencies. */
  public ShardHealth health() {
    return shard.health();
  }

  /**
   * Makes its status and its registration report that the disk of the bookie in its process is
   * slow.
   */
  public void reportDisk(Supplier<Optional<String>> problem) {
    shard.reportDisk(problem);
  }

  /** See {@link PeerMonitor#listenToVoterLinks}. */
  public void listenToVoterLinks(Consumer<Map<Integer, Boolean>> listener) {
    shard.monitor().listenToVoterLinks(listener);
  }

  /** The part of a status that only this shard knows. */
  private GetStatusResponse localStatus() {
    StateMemory memory = shard.context().environment().memory();
    GetStatusResponse.Builder status =
        GetStatusResponse.newBuilder()
            .addNodes(
                shard
                    .context()
                    .meters()
                    .writes()
                    .setHeapBytes(memory.usedBytes())
                    .setHeapLimitBytes(memory.limitBytes()));
    memory.problem().map(Problem.HEAP_SHORT::of).ifPresent(status::addProblems);
    admission.problem().map(Problem.OVERLOADED::of).ifPresent(status::addProblems);
    shard.diskProblem().map(Problem.DISK_SLOW::of).ifPresent(status::addProblems);
    shard
        .context()
        .disks()
        .get()
        .map(full -> Problem.OUT_OF_DISK.of(full.describe()))
        .ifPresent(status::addProblems);
    shard.clockMonitor().report(shard.ranges().all(), status);
    shard.ranges().openFailure().map(Problem.RANGE_CANNOT_OPEN::of).ifPresent(status::addProblems);
    status.addAllProblems(LabelProblems.of(shard.ranges().all(), clock.millis()));
    if (!shard.isConnected()) {
      status.addProblems(
          Problem.NO_SESSION.of("disconnected from ZooKeeper, so it cannot take over ranges"));
    }
    return status.build();
  }

  /** See {@link Shard#isIsolated}. */
  public boolean isIsolated() {
    return shard.isIsolated();
  }

  /** See {@link Shard#isReady}. */
  public boolean isReady() {
    return shard.isReady();
  }

  /** The shard as an aggregator in this process uses it. */
  public LocalShard local() {
    return services;
  }

  public int port() {
    return endpoint.port();
  }

  /**
   * Hands off all ranges, on request or before shutdown. Returns when the shard neither owns nor is
   * assigned a range, when no other shard can take them, or on timeout. Remaining ranges move after
   * it is closed.
   */
  public void drain(Duration timeout) {
    drain.await(timeout);
  }

  /** Stops the controller; for a process that stops several shards at once. */
  public void resign() {
    shard.controller().close();
  }

  /**
   * Stops the controller, finishes writes in flight, closes the journals, leaves the cluster and
   * ends open calls.
   */
  @Override
  public void close() {
    resign();
    services.healthy(false);
    alerts.close();
    replicas.close();
    try {
      shard.release().get(RELEASE_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      log.warn(
          "{}: cannot close all journals; the next owners will recover them", settings.shardId());
    } catch (ExecutionException e) {
      log.warn("{}: cannot close all journals", settings.shardId(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    shard.leave();
    endpoint.close();
    peers.close();
    shard.close();
  }
}
