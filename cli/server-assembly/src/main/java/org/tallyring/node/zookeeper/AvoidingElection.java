package org.tallyring.node.zookeeper;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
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

  private final int voters;

  /** Guards the fields below. ZooKeeper holds this object's own lock while it reads its disk. */
  private final Object lock = new Object();

  private Map<Long, Long> avoidedSince = Map.of();
  private long withoutQuorumSince;

  /** Whether the last election needed the servers that are avoided now. */
  private boolean needed;

  AvoidingElection(QuorumPeer peer, QuorumCnxManager connections) {
    super(peer, connections);
    voters = peer.getVotingView().size();
  }

  /** See {@link EnsembleZooKeeper#followLinks}. */
  void followLinks(Map<Integer, Boolean> sound) {
    long partners = sound.values().stream().filter(Boolean::booleanValue).count();
    Map<Long, Long> next = new HashMap<>();
    synchronized (lock) {
      if (2 * (partners + 1) > voters) {
        for (long server : Maps.filterValues(sound, works -> !works).keySet()) {
          next.put(server, avoidedSince.getOrDefault(server, System.nanoTime()));
        }
      }
      needed &= !next.isEmpty() && avoidedSince.keySet().containsAll(next.keySet());
      avoidedSince = next;
    }
  }

  /** Whether a server has been avoided for at least this long. */
  boolean avoids(long server, Duration time) {
    synchronized (lock) {
      Long since = avoidedSince.get(server);
      return since != null && !needed && System.nanoTime() - since >= time.toNanos();
    }
  }

  @Override
  public Vote lookForLeader() throws InterruptedException {
    restartWait();
    return super.lookForLeader();
  }

  private void restartWait() {
    synchronized (lock) {
      withoutQuorumSince = System.nanoTime();
      needed = false;
    }
  }

  private boolean accepts(long leader) {
    synchronized (lock) {
      needed |=
          avoidedSince.containsKey(leader)
              && System.nanoTime() - withoutQuorumSince >= NEEDED_AFTER.toNanos();
      return !avoids(leader, Duration.ZERO);
    }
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
