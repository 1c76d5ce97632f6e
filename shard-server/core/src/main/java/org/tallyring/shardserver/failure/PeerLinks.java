package org.tallyring.shardserver.failure;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Sets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Member;

/**
 * Tracks this shard's links to all others, and derives its reports and its votes. Pure, and not
 * thread-safe.
 */
final class PeerLinks {

  /** How many links to departed shards are retained, in case they have lost only their sessions. */
  private static final int MAX_DEPARTED = 32;

  private final Duration timeout;

  /** By incarnation. */
  private final Map<Long, PeerLink> links = new HashMap<>();

  /** The control: heartbeats to this shard pass the same threads, but no network. */
  private final PeerLink loopback;

  private boolean needsControl;
  private List<Member> peers = List.of();
  private List<Member> monitored = List.of();

  /** The incarnations that the last call of {@link #votes} returned. */
  private List<Long> votes = List.of();

  PeerLinks(Duration timeout, long now) {
    this.timeout = timeout;
    loopback = new PeerLink(timeout, now);
  }

  /**
   * Follows a change of the registrations.
   *
   * @param others all other registered shards
   * @param heartbeated those that get heartbeats
   */
  void follow(List<Member> others, List<Member> heartbeated, long now) {
    Set<Long> changed =
        Sets.symmetricDifference(incarnations(monitored), incarnations(heartbeated));
    if (links.size() > others.size() + MAX_DEPARTED) {
      links.keySet().retainAll(incarnations(others));
    }
    for (Member peer : others) {
      links.computeIfAbsent(peer.getIncarnation(), absent -> new PeerLink(timeout, now));
    }
    changed.stream()
        .map(links::get)
        .filter(Objects::nonNull)
        .forEach(link -> link.resetDetector(now));
    peers = others;
    monitored = heartbeated;
  }

  private static Set<Long> incarnations(Collection<Member> members) {
    return members.stream().map(Member::getIncarnation).collect(Collectors.toSet());
  }

  /** The link to a shard that the last call of {@link #follow} listed. */
  PeerLink link(Member peer) {
    return requireNonNull(links.get(peer.getIncarnation()));
  }

  /** The link of this shard to itself, if it needs a heartbeat now. */
  Optional<PeerLink> control() {
    return needsControl ? Optional.of(loopback) : Optional.empty();
  }

  /**
   * Runs one periodic check, and returns the faults to report.
   *
   * @param stalled the addresses at which calls other than heartbeats get no response
   * @param complainers the ids of the shards that find their link to this one unreliable
   */
  List<LinkFault> check(long now, Set<String> stalled, Set<String> complainers) {
    boolean allLate = areAllLate();
    DoubleSummaryStatistics scores = new DoubleSummaryStatistics();
    for (Member peer : monitored) {
      link(peer).checkHeartbeats(now, allLate);
      scores.accept(link(peer).score());
    }
    loopback.checkHeartbeats(now, allLate);
    // The first heartbeat opens the connection, so that it is ready when delays begin.
    needsControl = scores.getMax() >= PeerLink.DOUBTFUL || !loopback.hasSent();
    List<LinkFault> faults = new ArrayList<>();
    for (Member peer : peers) {
      PeerLink link = link(peer);
      if (monitored.stream().noneMatch(each -> each.getIncarnation() == peer.getIncarnation())) {
        link.checkIdle();
      }
      link.checkCalls(now, stalled.contains(peer.getAddress()));
      link.compare(
          scores.getMin(), scores.getMax(), loopback.score(), complainers.contains(peer.getId()));
      link.fault()
          .map(kind -> LinkFault.newBuilder().setIncarnation(peer.getIncarnation()).setKind(kind))
          .ifPresent(fault -> faults.add(fault.build()));
    }
    // All get the same number of heartbeats, so that their scores stay comparable.
    boolean inDoubt = monitored.stream().anyMatch(peer -> link(peer).isInDoubt());
    monitored.forEach(peer -> link(peer).allowFollowUps(inDoubt));
    loopback.allowFollowUps(inDoubt);
    return List.copyOf(faults);
  }

  /**
   * The incarnations of the monitored shards that should count as failed: those that are silent,
   * lack ZooKeeper or are unfit. A vote against a shard that responds begins only if this shard is
   * sure that the others would do better.
   *
   * @param uncoordinated the incarnations of the shards that have lost ZooKeeper
   * @param reachesBookies whether this shard has just reached enough bookies itself
   */
  List<Long> votes(Set<String> unfit, Set<Long> uncoordinated, BooleanSupplier reachesBookies) {
    List<Long> next = new ArrayList<>();
    for (Member peer : monitored) {
      if (isSilent(peer)
          || uncoordinated.contains(peer.getIncarnation())
          || (unfit.contains(peer.getId())
              && (votes.contains(peer.getIncarnation())
                  || (areSoundWithout(unfit)
                      && (!peer.getCutOffFromBookies() || reachesBookies.getAsBoolean()))))) {
        next.add(peer.getIncarnation());
      }
    }
    votes = List.copyOf(next);
    return votes;
  }

  /**
   * The last two nodes need each other's voter and bookie. So a vote against the only peer takes
   * effect when that peer resumes, and a mere pause would move all its ranges for nothing.
   */
  private boolean isSilent(Member peer) {
    return (peers.size() == 1 && peer.getVoterId() > 0)
        ? link(peer).isSuspectedForLong()
        : link(peer).isSuspected();
  }

  /** The shards of the last votes by id, each with the time of its last response. */
  Map<String, Long> votedAgainst() {
    return monitored.stream()
        .filter(peer -> votes.contains(peer.getIncarnation()))
        .collect(Collectors.toMap(Member::getId, peer -> link(peer).respondedAt()));
  }

  private boolean areSoundWithout(Set<String> unfit) {
    return monitored.stream()
        .allMatch(peer -> unfit.contains(peer.getId()) || link(peer).isSound());
  }

  /** Whether several shards are monitored, and all are late. */
  boolean areAllLate() {
    return monitored.size() > 1 && monitored.stream().allMatch(peer -> link(peer).isLate());
  }

  /** Whether there are monitored shards, and none of them responds. */
  boolean areAllSilent() {
    return !monitored.isEmpty() && monitored.stream().allMatch(peer -> link(peer).isSuspected());
  }
}
