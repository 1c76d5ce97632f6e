package org.tallyring.shardserver.server;

import com.google.common.base.Throwables;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Suspicions;
import org.tallyring.shardserver.environment.Environment;

/**
 * Sends heartbeats to the shards that this one monitors, and reports those that do not respond. See
 * {@link Suspicions}. The responses are also the votes for its clock. It has its own thread and
 * connections, so that other work does not delay it.
 */
final class PeerMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerMonitor.class);

  /** With this shard's own, the fewest clocks that outvote a wrong one. */
  private static final int MIN_PEERS = 2;

  /** How often a shard that is not monitored is polled for its vote. */
  private static final Duration VOTE_INTERVAL = Duration.ofSeconds(1);

  /** The error of a vote is at most half of this. */
  private static final Duration MAX_ROUND_TRIP = Duration.ofSeconds(1);

  private static final class Peer {
    final FailureDetector detector;
    boolean awaited;

    Peer(FailureDetector detector) {
      this.detector = detector;
    }
  }

  private final String shardId;
  private final ClusterWatch watch;
  private final Peers calls;
  private final Environment environment;
  private final Duration timeout;
  private final ScheduledExecutorService thread;

  /** By incarnation. Guarded by this object's lock, as are the peers. */
  private final Map<Long, Peer> peers = new HashMap<>();

  private SortedMap<String, Member> registered = Collections.emptySortedMap();
  private List<Member> monitored = List.of();

  /** The shards that only vote, if too few are monitored. */
  private List<Member> voters = List.of();

  private final Set<Long> awaitedVoters = ConcurrentHashMap.newKeySet();

  private volatile List<Long> suspected = List.of();

  PeerMonitor(
      String shardId, ClusterWatch watch, Peers calls, Duration timeout, Environment environment) {
    this.shardId = shardId;
    this.watch = watch;
    this.calls = calls;
    this.environment = environment;
    this.timeout = timeout;
    this.thread = environment.newScheduler(shardId + "-heartbeats");
  }

  /** Starts monitoring, and calls the listener whenever {@link #suspected} changes. */
  void start(Runnable listener) {
    long interval = timeout.toNanos() / FailureDetector.CHECKS_PER_TIMEOUT;
    Runnable check =
        () -> {
          List<Long> before = suspected;
          suspected = check();
          if (!suspected.equals(before)) {
            listener.run();
          }
        };
    var unused = thread.scheduleWithFixedDelay(check, interval, interval, TimeUnit.NANOSECONDS);
    long millis = VOTE_INTERVAL.toMillis();
    unused = thread.scheduleWithFixedDelay(this::pollVoters, millis, millis, TimeUnit.MILLISECONDS);
  }

  /** The incarnations of the monitored shards that do not respond. */
  List<Long> suspected() {
    return suspected;
  }

  /** Collects the votes for the clock once. Completes with whether every peer has voted. */
  synchronized CompletableFuture<Boolean> compareClocks() {
    followMembers();
    return environment
        .orTimeout(
            CompletableFuture.allOf(
                Stream.concat(monitored.stream(), voters.stream())
                    .map(this::heartbeat)
                    .toArray(CompletableFuture<?>[]::new)),
            MAX_ROUND_TRIP)
        .handle((all, failure) -> failure == null);
  }

  private void followMembers() {
    SortedMap<String, Member> previous = registered;
    registered = watch.view().registered();
    if (!registered.equals(previous)) {
      monitored = Suspicions.monitoredBy(shardId, registered);
      // Starting after this shard spreads the polls over the cluster.
      voters =
          Stream.of(registered.tailMap(shardId), registered.headMap(shardId))
              .flatMap(part -> part.values().stream())
              .filter(member -> !member.getId().equals(shardId) && !monitored.contains(member))
              .limit(Math.max(0, MIN_PEERS - monitored.size()))
              .toList();
      peers.keySet().retainAll(monitored.stream().map(Member::getIncarnation).toList());
      environment
          .clock()
          .setPeers(
              Stream.concat(monitored.stream(), voters.stream())
                  .map(Member::getId)
                  .collect(Collectors.toSet()));
      pollVoters();
    }
  }

  private CompletableFuture<Void> heartbeat(Member member) {
    long sentAt = environment.nanos();
    return calls
        .heartbeat(member)
        .thenAccept(
            millis -> {
              Duration roundTrip = Duration.ofNanos(environment.nanos() - sentAt);
              if (roundTrip.compareTo(MAX_ROUND_TRIP) <= 0) {
                environment.clock().vote(member.getId(), millis + roundTrip.toMillis() / 2);
              }
            });
  }

  private synchronized void pollVoters() {
    for (Member voter : voters) {
      if (awaitedVoters.add(voter.getIncarnation())) {
        var unused =
            heartbeat(voter)
                .whenComplete((time, failure) -> awaitedVoters.remove(voter.getIncarnation()));
      }
    }
  }

  private synchronized List<Long> check() {
    followMembers();
    boolean allLate =
        peers.size() > 1 && peers.values().stream().allMatch(peer -> peer.detector.isLate());
    List<Long> silent = new ArrayList<>();
    for (Member member : monitored) {
      long incarnation = member.getIncarnation();
      Peer peer =
          peers.computeIfAbsent(
              incarnation, absent -> new Peer(new FailureDetector(timeout, environment.nanos())));
      boolean isSilent = peer.detector.check(allLate);
      if (isSilent) {
        silent.add(incarnation);
      }
      if (isSilent && !suspected.contains(incarnation)) {
        log.warn("{}: {} at {} does not respond", shardId, member.getId(), member.getAddress());
      } else if (!isSilent && suspected.contains(incarnation)) {
        log.info("{}: {} responds again", shardId, member.getId());
      }
      if (!peer.awaited) {
        sendHeartbeat(member, peer);
      }
    }
    return List.copyOf(silent);
  }

  private void sendHeartbeat(Member member, Peer peer) {
    CompletableFuture<?> response = heartbeat(member);
    peer.awaited = true;
    var unused = response.whenComplete((time, failure) -> completed(peer, failure));
  }

  private synchronized void completed(Peer peer, @Nullable Throwable failure) {
    peer.awaited = false;
    if (failure == null) {
      peer.detector.responded(environment.nanos());
    } else if (Throwables.getRootCause(failure) instanceof ConnectException) {
      peer.detector.refused();
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
