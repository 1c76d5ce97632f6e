package org.tallyring.shardserver.failure;

import com.google.common.base.Throwables;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.Suspicions;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.RangeJournals;

/**
 * Sends heartbeats to the shards that this one monitors, and publishes its {@linkplain LinkFaults
 * link faults} and its {@linkplain Suspicions votes}. The responses are also the votes for its
 * clock. It has its own thread and connections, so that other work does not delay it.
 */
public final class PeerMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerMonitor.class);

  /**
   * A shard that monitors fewer sends heartbeats to others too. With its own, two clocks outvote a
   * wrong one. With a single peer, it would blame that peer for a fault of all its own links.
   */
  private static final int MIN_PEERS = 2;

  /** How often one of the links without heartbeats is probed. */
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

  /** A larger cluster probes no idle links, because that keeps a connection between all pairs. */
  private static final int MAX_PROBING_SHARDS = 16;

  /** The error of a vote is at most half of this. */
  private static final Duration MAX_ROUND_TRIP = Duration.ofSeconds(1);

  /**
   * What the shard publishes in its registration.
   *
   * @param votes the incarnations of the monitored shards that should count as failed
   */
  private record Findings(
      List<Long> votes,
      List<LinkFault> faults,
      List<String> recentlyCutFrom,
      boolean cutOffFromBookies,
      boolean slowDisk) {}

  private final String shardId;
  private final Coordination coordination;
  private final Peers calls;
  private final RangeJournals journals;
  private final BooleanSupplier slowDisk;
  private final Environment environment;
  private final Duration timeout;
  private final ScheduledExecutorService thread;

  /** Guarded by this object's lock, as is each link. */
  private final PeerLinks links;

  private final LinkHistory history = new LinkHistory();
  private final CoordinationLosses coordinationLosses = new CoordinationLosses();
  private final FailoverTimeline timeline = new FailoverTimeline();
  private Consumer<Map<Integer, Boolean>> voterListener = sound -> {};
  private Map<Integer, Boolean> voterLinks = Map.of();
  private SortedMap<String, Member> registered = Collections.emptySortedMap();
  private Set<String> addresses = Set.of();
  private List<Member> monitored = List.of();

  private int nextProbed;

  private volatile Findings findings = new Findings(List.of(), List.of(), List.of(), false, false);
  private volatile boolean allLate;
  private volatile boolean allSilent;

  public PeerMonitor(
      String shardId,
      Coordination coordination,
      Peers calls,
      RangeJournals journals,
      BooleanSupplier slowDisk,
      Duration timeout,
      Environment environment) {
    this.shardId = shardId;
    this.coordination = coordination;
    this.calls = calls;
    this.journals = journals;
    this.slowDisk = slowDisk;
    this.links = new PeerLinks(timeout, environment.nanos());
    this.environment = environment;
    this.timeout = timeout;
    this.thread = environment.newScheduler(shardId + "-heartbeats");
  }

  /** Starts monitoring, and calls the listener whenever {@link #announce} has something new. */
  public void start(Runnable listener) {
    long interval = timeout.toNanos() / FailureDetector.CHECKS_PER_TIMEOUT;
    Runnable check =
        () -> {
          Findings before = findings;
          findings = check();
          if (!findings.equals(before)) {
            listener.run();
          }
        };
    var unused = thread.scheduleWithFixedDelay(check, interval, interval, TimeUnit.NANOSECONDS);
    long millis = PROBE_INTERVAL.toMillis();
    unused = thread.scheduleWithFixedDelay(this::probeNext, millis, millis, TimeUnit.MILLISECONDS);
  }

  /** Adds the findings to a registration. */
  public Member.Builder announce(Member.Builder member) {
    Findings current = findings;
    return member
        .addAllSuspectedIncarnations(current.votes)
        .addAllLinkFaults(current.faults)
        .addAllRecentlyCutFrom(current.recentlyCutFrom)
        .setCutOffFromBookies(current.cutOffFromBookies)
        .setSlowDisk(current.slowDisk);
  }

  /**
   * Reports whether the link to each other node with a ZooKeeper server works, by that server's id,
   * now and after each change. The listener must not block.
   */
  public synchronized void listenToVoterLinks(Consumer<Map<Integer, Boolean>> listener) {
    voterListener = listener;
    listener.accept(voterLinks);
  }

  /** Whether it monitors several shards, and all of them are late. */
  public boolean areAllPeersLate() {
    return allLate;
  }

  /** Whether it monitors any shards, and none of them responds. */
  public boolean reachesNoPeer() {
    return allSilent;
  }

  /** Collects the votes for the clock once. Completes with whether every peer has voted. */
  public synchronized CompletableFuture<Boolean> compareClocks() {
    followMembers();
    return environment
        .orTimeout(
            CompletableFuture.allOf(
                monitored.stream().map(this::heartbeat).toArray(CompletableFuture<?>[]::new)),
            MAX_ROUND_TRIP)
        .handle((all, failure) -> failure == null);
  }

  private ClusterView followMembers() {
    ClusterView view = coordination.watch().view();
    SortedMap<String, Member> previous = registered;
    registered = view.registered();
    if (!registered.equals(previous)) {
      monitored = selectMonitored();
      List<Member> others =
          registered.values().stream().filter(member -> !member.getId().equals(shardId)).toList();
      addresses = others.stream().map(Member::getAddress).collect(Collectors.toSet());
      links.follow(others, monitored, environment.nanos());
      environment
          .clock()
          .setPeers(monitored.stream().map(Member::getId).collect(Collectors.toSet()));
    }
    return view;
  }

  /** Only the votes of a shard's assigned monitors count, so a further one adds only a report. */
  private List<Member> selectMonitored() {
    List<Member> assigned = Suspicions.monitoredBy(shardId, registered);
    // Starting after this shard spreads the further heartbeats over the cluster.
    Stream<Member> further =
        Stream.of(registered.tailMap(shardId), registered.headMap(shardId))
            .flatMap(part -> part.values().stream())
            .filter(member -> !member.getId().equals(shardId) && !assigned.contains(member))
            .limit(Math.max(0, MIN_PEERS - assigned.size()));
    return Stream.concat(assigned.stream(), further).toList();
  }

  private CompletableFuture<Void> heartbeat(Member member) {
    long sentAt = environment.nanos();
    return calls
        .heartbeat(member)
        .thenAccept(response -> {
          Duration roundTrip = Duration.ofNanos(environment.nanos() - sentAt);
          coordinationLosses.responded(member.getIncarnation(), response.getLacksCoordination());
          if (roundTrip.compareTo(MAX_ROUND_TRIP) <= 0) {
            environment
                .clock()
                .vote(member.getId(), response.getNowMillis() + roundTrip.toMillis() / 2);
          }
        });
  }

  /** Probes the links without heartbeats in turn. Aggregators and bookies use them too. */
  private synchronized void probeNext() {
    if (registered.size() <= MAX_PROBING_SHARDS) {
      List<Member> others =
          registered.values().stream()
              .filter(member -> !member.getId().equals(shardId) && !monitored.contains(member))
              .toList();
      if (!others.isEmpty()) {
        calls.probe(others.get(Math.floorMod(nextProbed++, others.size())));
      }
    }
  }

  private synchronized Findings check() {
    ClusterView view = followMembers();
    LinkFaults reported = new LinkFaults(view);
    Set<String> complainers =
        reported.about(shardId).stream()
            .filter(report -> report.kind() == LinkFault.Kind.KIND_UNRELIABLE)
            .map(LinkFaults.Report::reporter)
            .collect(Collectors.toSet());
    long now = environment.nanos();
    List<LinkFault> faults = links.check(now, calls.checkCalls(addresses), complainers);
    boolean coordinated = coordination.isResponsive();
    List<Long> votes =
        links.votes(
            reported.unfit(),
            coordinationLosses.check(monitored, coordinated),
            journals::reachesBookies);
    reportVoterLinks(view);
    timeline
        .follow(now, links.votedAgainst(), coordination.sessionState(), view)
        .ifPresent(line -> log.info("{}: {}", shardId, line));
    allLate = links.areAllLate();
    allSilent = links.areAllSilent();
    for (Member member : monitored) {
      PeerLink link = links.link(member);
      if (link.trySend(now)) {
        send(link, () -> heartbeat(member));
      }
    }
    Member self = registered.get(shardId);
    PeerLink control = links.control().orElse(null);
    if (self != null && control != null && control.trySend(now)) {
      send(control, () -> calls.heartbeat(self));
    }
    List<String> cutFrom =
        reported.about(shardId).stream()
            .filter(LinkFaults.Report::mutual)
            .map(LinkFaults.Report::reporter)
            .toList();
    Findings next =
        new Findings(
            votes,
            faults,
            history.update(cutFrom, now),
            journals.isCutOffFromBookies(),
            slowDisk.getAsBoolean());
    if (!next.equals(findings)) {
      logChanges(next);
    }
    return next;
  }

  private void reportVoterLinks(ClusterView view) {
    Map<Integer, Boolean> sound = new HashMap<>();
    for (Member peer : registered.values()) {
      // A link without heartbeats does not show soon that its peer has died.
      boolean isKnown = monitored.contains(peer) || view.members().containsKey(peer.getId());
      if (peer.getVoterId() > 0 && !peer.getId().equals(shardId) && isKnown) {
        // Late heartbeats may be overload, which an election would make worse.
        sound.put(peer.getVoterId(), !links.link(peer).isBlocked());
      }
    }
    if (!sound.equals(voterLinks)) {
      voterLinks = Map.copyOf(sound);
      voterListener.accept(voterLinks);
    }
  }

  private void send(PeerLink link, Supplier<CompletableFuture<?>> heartbeat) {
    var _ = heartbeat.get().whenComplete((time, failure) -> completed(link, heartbeat, failure));
  }

  private synchronized void completed(
      PeerLink link, Supplier<CompletableFuture<?>> heartbeat, @Nullable Throwable failure) {
    if (failure != null) {
      link.failed(Throwables.getRootCause(failure) instanceof ConnectException);
      return;
    }
    long now = environment.nanos();
    link.responded(now);
    if (link.tryFollowUp(now)) {
      send(link, heartbeat);
    }
  }

  private void logChanges(Findings next) {
    for (Member peer : registered.values()) {
      String now = describe(peer, next);
      if (now.equals(describe(peer, findings))) {
        continue;
      }
      if (now.isEmpty()) {
        log.info("{}: {} responds again", shardId, peer.getId());
      } else {
        log.warn("{}: {} at {} {}", shardId, peer.getId(), peer.getAddress(), now);
      }
    }
    if (next.cutOffFromBookies && !findings.cutOffFromBookies) {
      log.warn("{}: too few of the writable bookies respond", shardId);
    }
  }

  private static String describe(Member peer, Findings findings) {
    for (LinkFault fault : findings.faults) {
      if (fault.getIncarnation() == peer.getIncarnation()) {
        return fault.getKind() == LinkFault.Kind.KIND_UNRELIABLE
            ? "often responds late"
            : "does not respond";
      }
    }
    return findings.votes.contains(peer.getIncarnation())
        ? "cannot work with another shard, the bookies or ZooKeeper; see tally status"
        : "";
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
