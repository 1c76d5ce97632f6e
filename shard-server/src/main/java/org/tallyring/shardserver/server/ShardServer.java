package org.tallyring.shardserver.server;

import io.grpc.Deadline;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.LoadMeters;
import org.tallyring.access.SecurityMeters;
import org.tallyring.access.ServerSecurity;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.alert.Alerts;
import org.tallyring.shardserver.controller.Controller;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.grpc.RangeListing;
import org.tallyring.shardserver.grpc.ShardEndpoint;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.PeerHandOffs;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.EventSource;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.RangeLoops;
import org.tallyring.shardserver.ownership.RangeState;
import org.tallyring.shardserver.ownership.ReadLeases;
import org.tallyring.shardserver.ownership.ShardMeters;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.UsageSampler;
import org.tallyring.topology.range.RangeTable;

/**
 * A shard: joins the cluster and serves its assigned ranges over gRPC. The elected shard also runs
 * the controller.
 *
 * <p>The coordination and the journals are injected and never closed here, because the shards of a
 * process share them.
 */
public final class ShardServer implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ShardServer.class);

  /** From the jar's manifest; empty if the class is not in a jar. */
  private static final String VERSION =
      Objects.requireNonNullElse(ShardServer.class.getPackage().getImplementationVersion(), "");

  private static final long RELEASE_SECONDS = 10;

  private final ShardServerSettings settings;
  private final Coordination coordination;
  private final RangeTable table;
  private final ScheduledExecutorService scheduler;
  private final RangeJournals journals;
  private final RangeLoops loops;
  private final PeerHandOffs handOffs;
  private final ShardRanges ranges;
  private final PeerChannels peers;
  private final Controller controller;
  private final ShardEndpoint endpoint;
  private final UsageSampler usageSampler;
  private final Alerts alerts;
  private final ClockSkewMonitor clocks;
  private final PeerMonitor monitor;
  private final WriteOutages outages;
  private final ReplicaMonitor replicas;
  private final ShardDrain drain;

  /** Null before the start. */
  private volatile @Nullable MemberLifecycle lifecycle;

  private ShardServer(
      ShardServerSettings settings,
      Coordination coordination,
      RangeJournals journals,
      SnapshotArchive archive,
      InstantSource clock,
      MeterRegistry registry) {
    this.settings = settings;
    this.coordination = coordination;
    this.journals = journals;
    this.table = new RangeTable(coordination.watch().view().config().getRangeCount());
    this.scheduler =
        Executors.newSingleThreadScheduledExecutor(
            task -> new Thread(task, settings.shardId() + "-scheduler"));
    this.loops = new RangeLoops(settings.shardId(), settings.loops());
    ShardMeters meters = new ShardMeters(registry, settings.shardId());
    this.peers = PeerChannels.overNetwork(settings.security().peers());
    this.handOffs =
        PeerHandOffs.overNetwork(
            settings.shardId(), coordination.watch(), settings.security().peers());
    this.ranges =
        new ShardRanges(
            settings.shardId(),
            table,
            journals,
            handOffs,
            coordination.namespaces(),
            loops,
            settings.ranges(),
            clock,
            scheduler,
            meters,
            settings.failureTimeout().isZero() ? null : ReadLeases.of(coordination, scheduler));
    this.monitor =
        new PeerMonitor(
            settings.shardId(),
            coordination.watch(),
            PeerChannels.overNetwork(settings.security().peers()),
            settings.failureTimeout());
    this.outages =
        new WriteOutages(
            settings.shardId(),
            rangeId -> ranges.find(rangeId).map(OwnedRange::isWritable).orElse(false));
    this.replicas =
        new ReplicaMonitor(
            journals.bookies(),
            coordination.watch().view().config().getRangeCount(),
            () -> coordination.watch().view().controller().equals(settings.shardId()),
            () -> coordination.watch().view().readableFormat() >= StorageFormat.V4,
            settings.copyBytesPerSecond(),
            System::nanoTime);
    this.usageSampler = new UsageSampler(ranges, meters, settings.maxExportedMetrics(), scheduler);
    RangeListing listing =
        new RangeListing(settings.shardId(), coordination.watch(), ranges, peers);
    this.controller =
        new Controller(
            settings.shardId(),
            coordination,
            new ControllerSettings(
                settings.rejoinGrace(), settings.expectedMembers(), settings.movesAtOnce()),
            listing,
            clock,
            scheduler);
    this.endpoint =
        new ShardEndpoint(
            settings.cluster(),
            settings.shardId(),
            settings.host(),
            settings.port(),
            table,
            ranges,
            coordination,
            listing,
            controller,
            archive,
            journals.bookies(),
            meters,
            peers,
            clock,
            scheduler,
            settings.security(),
            settings.limits());
    this.drain = new ShardDrain(settings.shardId(), coordination);
    this.clocks =
        new ClockSkewMonitor(
            settings.shardId(), coordination.watch(), peers, clock, drain::request);
    this.alerts =
        new Alerts(
            settings.cluster(),
            settings.shardId(),
            rangeId -> ranges.find(rangeId).map(EventSource.class::cast),
            coordination.deliveries(),
            scheduler,
            clock,
            registry);
    SecurityMeters.register(registry, settings.security(), settings.host());
    LoadMeters.register(
        registry, settings.shardId(), settings.limits(), endpoint.calls(), endpoint::connections);
    ShardGauges.register(
        registry, settings.shardId(), settings.zone(), this, endpoint, clocks, clock);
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
      InstantSource clock,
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
   * Connects the shards of one process. Each then accepts increments for all their ranges without
   * an RPC, so clients send one message instead of one per shard.
   *
   * @param neighbours shards with the same cluster, clock and access rules
   */
  public static void connectColocated(List<ShardServer> neighbours) {
    List<ShardEndpoint> endpoints = neighbours.stream().map(each -> each.endpoint).toList();
    List<String> ids = neighbours.stream().map(each -> each.settings.shardId()).toList();
    for (ShardServer shard : neighbours) {
      shard.endpoint.setColocated(endpoints);
      shard.clocks.setColocated(ids);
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
        && peers.isRunning(settings.shardId(), sameId.getAddress())) {
      throw new IllegalStateException(
          "shard.id "
              + settings.shardId()
              + " is already used by the live shard at "
              + sameId.getAddress()
              + ". Give every shard a unique id");
    }
  }

  private void start() throws IOException {
    int port = endpoint.start();
    requireUniqueId(settings.host() + ":" + port);
    clocks.requireSynchronized();
    MemberLifecycle starting =
        new MemberLifecycle(
            coordination.membership(),
            coordination
                .membership()
                .withLoginFingerprint(
                    Member.newBuilder()
                        .setId(settings.shardId())
                        .setAddress(settings.host() + ":" + port)
                        .setWeight(settings.weight())
                        .setZone(settings.zone())
                        .setIncarnation(new SecureRandom().nextLong())
                        .setVersion(VERSION)
                        .setStorageFormat(StorageFormat.LATEST)
                        .setUsesReadLeases(ranges.usesReadLeases())
                        // Shards of the previous release read these flags.
                        .setReadsSharedLedgers(true)
                        .setReadsHistoryFiles(true)
                        .setReadsCompactBatches(true)
                        .setWarning(settings.security().warning(settings.host()).orElse(""))
                        .build()),
            this::withCurrentState);
    lifecycle = starting;
    coordination.watch().listen(this::changed);
    coordination.listenToSession(starting::onSession);
    starting.join();
    controller.start();
    if (ranges.usesReadLeases()) {
      monitor.start(() -> starting.follow(coordination.watch().view()));
    }
    replicas.start(() -> starting.follow(coordination.watch().view()));
    usageSampler.start();
    clocks.start(scheduler);
    repeat(() -> checkWrites(starting), Duration.ofSeconds(1));
    repeat(ranges::maintain, Duration.ofSeconds(10));
    watchSecurityFiles();
    log.info("{} is listening on {}:{}", settings.shardId(), settings.host(), port);
  }

  /** Runs a task periodically. The scheduler would silently cancel it after an exception. */
  private void repeat(Runnable task, Duration interval) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            log.error("{}: a periodic task failed, and will run again", settings.shardId(), e);
          }
        };
    var unused =
        scheduler.scheduleWithFixedDelay(
            guarded, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
  }

  private Member withCurrentState(Member fixed) {
    Member.Builder member =
        fixed.toBuilder()
            .addAllUnwritableRanges(outages.unwritable())
            .addAllSuspectedIncarnations(monitor.suspected());
    settings
        .security()
        .certificateExpiry()
        .ifPresent(end -> member.setCertificateEndMillis(end.toEpochMilli()));
    replicas.latest().ifPresent(member::setStoredReplicas);
    return member.build();
  }

  /**
   * Publishes write outages in the shard's registration, from which clients and aggregators learn
   * of them.
   */
  private void checkWrites(MemberLifecycle registration) {
    ClusterView view = coordination.watch().view();
    if (outages.check(view)) {
      if (outages.unwritable().isEmpty()) {
        log.info("{}: all its ranges are writable again", settings.shardId());
      } else if (!registration.hasJoined() && health() == ShardHealth.NOT_SERVING) {
        log.info(
            "{}: {} ranges are still recovering or moving",
            settings.shardId(),
            outages.unwritable().size());
      } else {
        log.warn(
            "{}: cannot write to {} ranges; check the bookies, the heap, and whether writes"
                + " arrive faster than they are flushed",
            settings.shardId(),
            outages.unwritable().size());
      }
      try {
        registration.follow(view);
      } catch (RuntimeException e) {
        // An exception would end the periodic check. The next view publishes the outage.
        log.warn("{}: cannot publish its unwritable ranges", settings.shardId(), e);
      }
    }
  }

  private void reloadSecurityFiles() {
    settings.security().reload();
    MemberLifecycle started = lifecycle;
    if (started != null) {
      started.follow(coordination.watch().view());
    }
  }

  private void watchSecurityFiles() {
    ServerSecurity security = settings.security();
    security
        .warning(settings.host())
        .ifPresent(warning -> log.warn("{}: {}", settings.shardId(), warning));
    if (security.isFromFiles()) {
      repeat(this::reloadSecurityFiles, Credentials.READ_EVERY);
    }
  }

  private void changed(ClusterView view) {

    journals.allowFormat(view.readableFormat());
    ranges.reconcile(view);
    endpoint.healthy(servesItsShare(view));
    alerts.follow(view);
    MemberLifecycle started = lifecycle;
    if (started != null) {
      started.follow(view);
    }
  }

  private boolean servesItsShare(ClusterView view) {
    var owners = view.assignment().value().getOwnersList();
    for (int rangeId = 0; rangeId < owners.size(); rangeId++) {
      if (owners.get(rangeId).equals(settings.shardId())
          && ranges.find(rangeId).map(range -> range.state() != RangeState.SERVING).orElse(true)) {
        return false;
      }
    }
    return !owners.isEmpty();
  }

  /** Whether the shard serves its assigned ranges and can reach its dependencies. */
  public ShardHealth health() {
    if (coordination.watch().view().suspected().contains(settings.shardId())) {
      return ShardHealth.UNREACHABLE;
    }
    if (!servesItsShare(coordination.watch().view())) {
      return coordination.watch().view().assignment().value().getOwnersCount() == 0
          ? ShardHealth.UNASSIGNED
          : ShardHealth.NOT_SERVING;
    }
    if (!outages.unwritable().isEmpty()) {
      return ShardHealth.REJECTS_WRITES;
    }
    if (!isConnected()) {
      return ShardHealth.DISCONNECTED;
    }
    if (clocks.isSkewed()) {
      return ShardHealth.CLOCK_SKEW;
    }
    if (degradedRanges() > 0) {
      return ShardHealth.UNDER_REPLICATED;
    }
    if (view().storedReplicas().getCountFailed()) {
      return ShardHealth.REPLICAS_UNKNOWN;
    }
    return view().storedReplicas().getUnderReplicatedLedgers() > 0
        ? ShardHealth.REPLICAS_MISSING
        : ShardHealth.SERVING;
  }

  /**
   * Whether the shard has received and serves its share of the ranges, so that the next shard may
   * be stopped. A joining shard is healthy before that, and a drained one stays healthy without
   * ranges.
   */
  public boolean isReady() {
    MemberLifecycle started = lifecycle;
    return started != null && started.hasJoined() && health().isServing();
  }

  boolean isConnected() {
    return coordination.sessionState() == SessionState.CONNECTED;
  }

  /** The number of its ranges whose new entries get fewer replicas than configured. */
  long degradedRanges() {
    return ranges.all().stream().filter(OwnedRange::isDegraded).count();
  }

  /** The number of unwritable ranges in the cluster, as far as this shard knows. */
  long unservedRanges() {
    return outages.inCluster(coordination.watch().view());
  }

  ClusterView view() {
    return coordination.watch().view();
  }

  /** Serves the CollectTopK RPC directly to an aggregator in this process. */
  public CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request) {
    return endpoint.collectTopK(request);
  }

  /** Serves the Record RPC directly to an aggregator in this process. */
  public CompletableFuture<RecordResponse> record(RecordRequest request, Deadline deadline) {
    return endpoint.record(request, deadline);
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
    controller.close();
  }

  /**
   * Stops the controller, finishes writes in flight, closes the journals, leaves the cluster and
   * ends open calls.
   */
  @Override
  public void close() {
    resign();
    endpoint.healthy(false);
    alerts.close();
    replicas.close();
    try {
      ranges.close().get(RELEASE_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      log.warn(
          "{}: cannot close all journals; the next owners will recover them", settings.shardId());
    } catch (ExecutionException e) {
      log.warn("{}: cannot close all journals", settings.shardId(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    MemberLifecycle started = lifecycle;
    if (started != null) {
      started.leave();
    }
    monitor.close();
    endpoint.close();
    peers.close();
    handOffs.close();
    loops.close();
    scheduler.shutdownNow();
  }
}
