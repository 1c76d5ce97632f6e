package org.tallyring.node.zookeeper;

import com.google.common.collect.Maps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.apache.zookeeper.server.quorum.SyncedLearnerTracker;
import org.apache.zookeeper.server.quorum.Vote;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a starting ZooKeeper server wait for the votes of all servers, for a limited time.
 *
 * <p>A majority suffices only if every disk is current. A server on an old copy and one that lagged
 * would elect each other, and then truncate the log of the only server that has every write. A
 * server that joins a running quorum does not wait, and neither does any later election.
 *
 * <p>A server without data may have lost what it acknowledged, so it would let a lagging server
 * win. It therefore votes only in a new cluster: among servers that have no transaction either.
 * Otherwise it waits for a quorum of the others, whose leader synchronizes it. ZooKeeper's own
 * guard needs a marker on each new disk, which nothing could create for the volumes of a
 * StatefulSet.
 */
final class FirstElection extends AvoidingElection {

  private static final Logger log = LoggerFactory.getLogger(FirstElection.class);

  private static final Duration GRACE = Duration.ofSeconds(10);

  private final QuorumPeer peer;
  private final Path marker;
  private final boolean mayVoteWithoutData;
  private final long createdAt = System.nanoTime();

  /** Confined to the peer's thread. */
  private boolean first = true;

  /** The servers whose votes have arrived. Confined likewise. */
  private final Set<Long> heard = new HashSet<>();

  /** Whether a vote has shown that the cluster is not new. Confined likewise. */
  private boolean othersHaveData;

  private boolean warned;

  /**
   * Creates the elections of one server.
   *
   * @param marker the file with which an operator lets it vote without data
   * @param mayVoteWithoutData whether that file existed at the start
   */
  FirstElection(
      QuorumPeer peer, QuorumCnxManager connections, Path marker, boolean mayVoteWithoutData) {
    super(peer, connections);
    this.peer = peer;
    this.marker = marker;
    this.mayVoteWithoutData = mayVoteWithoutData;
  }

  /** A follower stores its leader's epoch when it is synchronized. A seed has only transactions. */
  private boolean lacksData() {
    try {
      return !mayVoteWithoutData && peer.getCurrentEpoch() == 0 && peer.getLastLoggedZxid() == 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected boolean totalOrderPredicate(
      long newId, long newZxid, long newEpoch, long curId, long curZxid, long curEpoch) {
    return !(newZxid > 0 && lacksData())
        && super.totalOrderPredicate(newId, newZxid, newEpoch, curId, curZxid, curEpoch);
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
    boolean inGrace = first && System.nanoTime() - createdAt < GRACE.toNanos();
    othersHaveData |= votes.values().stream().anyMatch(each -> each.getZxid() > 0);
    boolean abstains = othersHaveData && lacksData();
    boolean waiting =
        !peer.getQuorumVerifier().containsQuorum(decided)
            && (abstains || (inGrace && !heard.containsAll(peer.getVotingView().keySet())));
    if (waiting && !inGrace && !warned) {
      warned = true;
      log.warn(
          "{} has no data, although the cluster is not new. This voter does not vote, and waits for a"
              + " quorum of the others. Check that its volume is mounted. If most voters have lost"
              + " their disks, create the file {} and restart it, which accepts the others' data"
              + " even if that is old",
          marker.getParent(),
          marker);
    }
    return super.getVoteTracker(waiting ? Map.of() : votes, vote);
  }
}
