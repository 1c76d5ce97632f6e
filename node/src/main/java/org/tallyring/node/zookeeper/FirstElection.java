package org.tallyring.node.zookeeper;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.apache.zookeeper.server.quorum.SyncedLearnerTracker;
import org.apache.zookeeper.server.quorum.Vote;

/**
 * Makes a starting ZooKeeper server wait for the votes of all servers, for a limited time.
 *
 * <p>A majority suffices only if every disk is current. A server on an old copy and one that lagged
 * would elect each other, and then truncate the log of the only server that has every write. A
 * server that joins a running quorum does not wait, and neither does any later election.
 */
final class FirstElection extends AvoidingElection {

  private static final Duration GRACE = Duration.ofSeconds(10);

  private final QuorumPeer peer;
  private final long createdAt = System.nanoTime();

  /** Confined to the peer's thread. */
  private boolean first = true;

  /** The servers whose votes have arrived. Confined likewise. */
  private final Set<Long> heard = new HashSet<>();

  FirstElection(QuorumPeer peer, QuorumCnxManager connections) {
    super(peer, connections);
    this.peer = peer;
  }

  @Override
  public Vote lookForLeader() throws InterruptedException {
    Vote elected = super.lookForLeader();
    first = false;
    return elected;
  }

  @Override
  protected SyncedLearnerTracker getVoteTracker(Map<Long, Vote> votes, Vote vote) {
    heard.addAll(votes.keySet());
    // One server that has decided is not enough: it may have counted this server's vote.
    Set<Long> decided =
        Maps.filterValues(votes, each -> each.getState() != ServerState.LOOKING).keySet();
    boolean waiting =
        first
            && System.nanoTime() - createdAt < GRACE.toNanos()
            && !peer.getQuorumVerifier().containsQuorum(decided)
            && !heard.containsAll(peer.getVotingView().keySet());
    return super.getVoteTracker(waiting ? Map.of() : votes, vote);
  }
}
