package org.tallyring.shardserver.shard;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.controller.Controller;
import org.tallyring.shardserver.controller.ShardProbation;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.failure.PeerMonitor;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.RangeLoops;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.topology.range.RangeTable;

/**
 * A shard without its transport: joins the cluster, monitors its peers and holds its assigned
 * ranges. The elected shard also runs the controller. Thread-safe.
 *
 * <p>To stop it, call {@link #release}, {@link #leave} and {@link #close} in this order. The
 * coordination and the journals stay open, because the shards of a process share them.
 */
public final class Shard implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Shard.class);

  private final String id;
  private final MemberSettings settings;
  private final Coordination coordination;
  private final RangeJournals journals;
  private final ScheduledExecutorService scheduler;
  private final ShardContext context;
  private final RangeLoops loops;
  private final ShardRanges ranges;
  private final RangeListing listing;
  private final Controller controller;
  private final PeerMonitor monitor;
  private final WriteOutages outages;
  private final FormatHold formats;
  private final ConfiguredReplicas replicas;
  private final ClockMonitor clocks;

  /** Null before the start. */
  private volatile @Nullable MemberLifecycle lifecycle;

  private volatile Supplier<Optional<String>> diskProblem = Optional::empty;

  /** Does nothing before {@link #start}. */
  public Shard(
      MemberSettings settings,
      Coordination coordination,
      RangeJournals journals,
      Peers peers,
      Environment environment,
      MeterRegistry registry) {
    this.id = settings.shardId();
    this.settings = settings;
    this.coordination = coordination;
    this.journals = journals;
    ClusterWatch watch = coordination.watch();
    scheduler = environment.newScheduler(id + "-scheduler");
    context =
        new ShardContext(
                id,
                new RangeTable(watch.view().config().getRangeCount()),
                settings.ranges(),
                environment,
                new ShardMeters(registry, id),
                ReadLeases.of(
                    coordination, environment, scheduler, endedEpochs(settings, watch.view())))
            .withDisks(journals::diskShortage);
    loops = new RangeLoops(id, settings.loops(), environment);
    ranges =
        new ShardRanges(
            context, journals, peers.handOffs(), coordination.namespaces(), loops, scheduler);
    listing = new RangeListing(id, watch, ranges, peers::listRanges);

    monitor =
        new PeerMonitor(
            id,
            coordination,
            peers,
            journals,
            () -> diskProblem().isPresent(),
            settings.failureTimeout(),
            environment);
    ShardProbation probation =
        new ShardProbation(
            settings.isSingleProcess() ? Duration.ZERO : ShardProbation.STEP,
            environment::nanos,
            shard -> shard.equals(id) && monitor.areAllPeersLate());
    controller =
        new Controller(
            id,
            coordination,
            settings.controller(),
            listing,
            probation,
            environment.clock(),
            scheduler);
    formats = new FormatHold(id, settings.maxFormat(), coordination);
    replicas = new ConfiguredReplicas(settings.replicas(), coordination, journals.bookies());
    clocks = new ClockMonitor(id, environment.clock());
    clocks.follow(watch.view());
    outages =
        new WriteOutages(
            id, rangeId -> ranges.find(rangeId).map(RangeHandle::isWritable).orElse(false));
  }

  /**
   * A cluster in one process restarts as a whole. The epochs that a starting shard finds under its
   * own id therefore ended with the previous process, and it need not wait for their read leases.
   */
  private static IntToLongFunction endedEpochs(MemberSettings settings, ClusterView atStart) {
    long[] epochs =
        atStart.ranges().stream()
            .mapToLong(range -> range.getOwner().equals(settings.shardId()) ? range.getEpoch() : 0)
            .toArray();
    return rangeId -> settings.isSingleProcess() ? epochs[rangeId] : 0;
  }

  /**
   * Joins the cluster. The ranges follow as the controller assigns them.
   *
   * @param details the current values of further fields of the registration, such as the address
   */
  public void start(Supplier<Member> details) {
    Member member =
        Member.newBuilder()
            .setId(id)
            .setWeight(settings.weight())
            .setZone(settings.zone())
            .setIncarnation(context.environment().random().nextLong())
            .build();
    MemberLifecycle starting =
        new MemberLifecycle(
            coordination.membership(),
            coordination.membership().withLoginFingerprint(member),
            fixed ->
                monitor
                    .announce(formats.announce(fixed.toBuilder()))
                    .mergeFrom(details.get())
                    .addAllUnwritableRanges(outages.unwritable())
                    .addAllRestrictedNamespaceUids(outages.restricted())
                    .build());
    lifecycle = starting;
    coordination
        .watch()
        .listen(view -> {
          journals.allowFormat(Math.min(view.format(), StorageFormat.LATEST));
          journals.setReplicas(ReplicaSetting.of(view.maintenance()));
          formats.follow();
          replicas.follow();
          clocks.follow(view);
          ranges.reconcile(view);
          starting.follow(view);
        });
    coordination.listenToSession(starting::onSession);
    starting.join();
    controller.start();
    if (!settings.isSingleProcess()) {
      monitor.start(this::updateRegistration);
    }
    repeat(() -> checkWrites(starting), Duration.ofSeconds(1));
    repeat(formats::follow, Duration.ofSeconds(1));
    if (settings.replicas() > ReplicaSetting.DEFAULT) {
      repeat(replicas::follow, Duration.ofSeconds(1));
    }
    repeat(clocks::logChanges, Duration.ofSeconds(1));
    repeat(ranges::maintain, Duration.ofSeconds(10));
  }

  /** Collects the votes for the clock once. Completes with whether every peer has voted. */
  public CompletableFuture<Boolean> compareClocks() {
    return monitor.compareClocks();
  }

  public void reportDisk(Supplier<Optional<String>> problem) {
    diskProblem = problem;
  }

  /** Describes the disk of the bookie in this process, if it is slow. */
  public Optional<String> diskProblem() {
    return diskProblem.get();
  }

  public PeerMonitor monitor() {
    return monitor;
  }

  public ClockMonitor clockMonitor() {
    return clocks;
  }

  /** Publishes the registration if it has changed. */
  public void updateRegistration() {
    MemberLifecycle started = lifecycle;
    if (started != null) {
      started.follow(view());
    }
  }

  /** Runs a task periodically. */
  public void repeat(Runnable task, Duration interval) {
    var _ =
        scheduler.scheduleWithFixedDelay(
            task, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Publishes write outages in the shard's registration, from which clients and aggregators learn
   * of them.
   */
  private void checkWrites(MemberLifecycle registration) {
    ClusterView view = view();
    if (ranges.openFailure().isPresent()) {
      // A shard that cannot open its ranges writes nothing, so only probes show that it is cut off.
      var _ = journals.reachesBookies();
    }
    if (outages.checkNamespaces(view, context.environment().memory())) {
      registration.follow(view);
    }
    if (outages.check(view)) {
      if (outages.unwritable().isEmpty()) {
        log.info("{}: all its ranges are writable again", id);
      } else if (!registration.hasJoined() && health() == ShardHealth.NOT_SERVING) {
        log.info("{}: {} ranges are still recovering or moving", id, outages.unwritable().size());
      } else {
        log.warn(
            "{}: cannot write to {} ranges; check the bookies, the heap, and whether writes"
                + " arrive faster than they are flushed",
            id,
            outages.unwritable().size());
      }
      registration.follow(view);
    }
  }

  public boolean servesItsShare(ClusterView view) {
    var owners = view.assignment().value().getOwnersList();
    for (int rangeId = 0; rangeId < owners.size(); rangeId++) {
      if (owners.get(rangeId).equals(id)
          && ranges.find(rangeId).map(range -> range.state() != RangeState.SERVING).orElse(true)) {
        return false;
      }
    }
    return !owners.isEmpty();
  }

  /** Whether the shard serves its assigned ranges and can reach its dependencies. */
  public ShardHealth health() {
    if (view().suspected().contains(id)) {
      return ShardHealth.UNREACHABLE;
    }
    if (!isConnected() && monitor.reachesNoPeer()) {
      return ShardHealth.ISOLATED;
    }
    // A load balancer would otherwise return to a flapping node between its outages.
    if (lifecycle != null && controller.onProbation().containsKey(id)) {
      return ShardHealth.ON_PROBATION;
    }
    if (!servesItsShare(view())) {
      return view().assignment().value().getOwnersCount() == 0
          ? ShardHealth.UNASSIGNED
          : ShardHealth.NOT_SERVING;
    }
    if (!outages.unwritable().isEmpty()) {
      return ShardHealth.REJECTS_WRITES;
    }
    if (!isConnected()) {
      return ShardHealth.DISCONNECTED;
    }
    if (context.environment().clock().isSkewed()) {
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
    return hasJoined() && health().isServing();
  }

  /** Whether no peer responds, and ZooKeeper is lost too or shows that this shard has failed. */
  public boolean isIsolated() {
    return monitor.reachesNoPeer() && (!isConnected() || view().suspected().contains(id));
  }

  private boolean hasJoined() {
    MemberLifecycle started = lifecycle;
    return started != null && started.hasJoined();
  }

  public boolean isConnected() {
    return coordination.sessionState() == SessionState.CONNECTED;
  }

  /** The number of its ranges whose new entries get fewer replicas than configured. */
  public long degradedRanges() {
    return ranges.all().stream().filter(RangeHandle::isDegraded).count();
  }

  /** The number of unwritable ranges in the cluster, as far as this shard knows. */
  public long unservedRanges() {
    return outages.inCluster(view());
  }

  public ClusterView view() {
    return coordination.watch().view();
  }

  public ShardRanges ranges() {
    return ranges;
  }

  public RangeListing listing() {
    return listing;
  }

  public Controller controller() {
    return controller;
  }

  public ShardContext context() {
    return context;
  }

  public ScheduledExecutorService scheduler() {
    return scheduler;
  }

  /** Stops the controller and finishes writes in flight. Completes when all journals are closed. */
  public CompletableFuture<Void> release() {
    controller.close();
    return ranges.close();
  }

  /** Leaves the cluster. */
  public void leave() {
    MemberLifecycle started = lifecycle;
    if (started != null) {
      started.leave();
    }
    monitor.close();
  }

  /** Stops the threads. */
  @Override
  public void close() {
    loops.close();
    scheduler.shutdownNow();
  }
}
