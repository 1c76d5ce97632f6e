package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofSeconds;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.server.PeersContractTest;
import org.tallyring.testkit.Seed;

/** Runs the contract of peer calls against the simulation's double. */
final class SimulatedPeersTest extends PeersContractTest {
  private static final Duration BOUND = ofSeconds(10);

  private final Timeline timeline = new Timeline(Seed.get());
  private final SimulatedCluster cluster =
      new SimulatedCluster(timeline, 1, 2, SimulatedCluster.settings(1 << 20, 1L << 30));
  private final SimulatedShard shard = cluster.running().get(0);

  SimulatedPeersTest() {
    cluster.awaitSettled(BOUND);
  }

  @Override
  protected Peers peers() {
    return new SimulatedPeers(cluster, new SimulatedProcess(timeline, "caller"));
  }

  @Override
  protected Member peer() {
    return Member.newBuilder().setId(shard.id).build();
  }

  @Override
  protected void stopPeer() {
    shard.kill();
  }

  @Override
  protected <T> T join(CompletableFuture<T> call) {
    timeline.runUntil(call::isDone, BOUND, () -> "the call has not ended");
    return call.join();
  }
}
