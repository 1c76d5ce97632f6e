package org.tallyring.node.zookeeper;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.Vote;

/**
 * Neither elects nor follows a server whose node this one cannot work with, unless a quorum needs
 * that server.
 *
 * <p>Votes are small, and a deposed leader has the latest transaction. So it would win every
 * election over a link that is too broken to carry its followers' traffic. Ignoring a vote is as
 * safe as losing it: this server still votes only for a log that is at least as new as its own.
 */
class AvoidingElection extends ReconnectingElection {

  /**
   * An election that takes this long needs the avoided servers. Without a quorum, a node cannot
   * learn that a peer has restarted.
   */
  private static final Duration NEEDED_AFTER = Duration.ofSeconds(3);

  private final QuorumPeer peer;

  // Guarded by this object's lock.
  private Set<Long> avoided = Set.of();
  private long withoutQuorumSince;

  /** Whether the last election needed the servers that are avoided now. */
  private boolean needed;

  AvoidingElection(QuorumPeer peer, QuorumCnxManager connections) {
    super(peer, connections);
    this.peer = peer;
  }

  /** See {@link EnsembleZooKeeper#followLinks}. */
  synchronized void followLinks(Map<Integer, Boolean> sound) {
    long partners = sound.values().stream().filter(Boolean::booleanValue).count();
    Set<Long> next =
        2 * (partners + 1) > peer.getVotingView().size()
            ? sound.entrySet().stream()
                .filter(link -> !link.getValue())
                .map(link -> link.getKey().longValue())
                .collect(Collectors.toSet())
            : Set.of();
    needed &= avoided.containsAll(next) && !next.isEmpty();
    avoided = next;
  }

  synchronized boolean avoids(long server) {
    return avoided.contains(server) && !needed;
  }

  @Override
  public Vote lookForLeader() throws InterruptedException {
    restartWait();
    return super.lookForLeader();
  }

  private synchronized void restartWait() {
    withoutQuorumSince = System.nanoTime();
    needed = false;
  }

  private synchronized boolean accepts(long leader) {
    needed |= avoids(leader) && System.nanoTime() - withoutQuorumSince >= NEEDED_AFTER.toNanos();
    return !avoids(leader);
  }

  @Override
  protected boolean totalOrderPredicate(
      long newId, long newZxid, long newEpoch, long curId, long curZxid, long curEpoch) {
    return super.totalOrderPredicate(newId, newZxid, newEpoch, curId, curZxid, curEpoch)
        && accepts(newId);
  }

  /** Called when the votes show a quorum that has decided. */
  @Override
  protected boolean checkLeader(Map<Long, Vote> votes, long leader, long electionEpoch) {
    if (!super.checkLeader(votes, leader, electionEpoch)) {
      return false;
    }
    if (getVote().getId() != leader) {
      // That quorum does not need this server.
      restartWait();
    }
    return accepts(leader);
  }
}
