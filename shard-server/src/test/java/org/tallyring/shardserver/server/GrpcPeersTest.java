package org.tallyring.shardserver.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.peer.ClusterHeader;
import org.tallyring.shardserver.peer.PeerChannels;

/** Runs the contract over gRPC. */
final class GrpcPeersTest extends PeersContractTest {
  private final InMemoryCoordination coordination = new InMemoryCluster().connect(2);
  private final GrpcPeers peers =
      new GrpcPeers("caller", coordination, ServerSecurity.NONE.peers());
  private final ShardServer server;
  private boolean stopped;

  GrpcPeersTest() throws IOException {
    server =
        ShardServer.start(
            new ShardServerSettings(
                "test",
                "peer",
                "127.0.0.1",
                0,
                1,
                "",
                1,
                RangeSettings.DEFAULT,
                1,
                Duration.ZERO,
                1),
            coordination,
            new InMemoryJournals(coordination.ranges()),
            new InMemoryArchive(),
            ShardClock.system(),
            new SimpleMeterRegistry());
    Awaitility.await().until(server::isReady);
  }

  @AfterEach
  void close() {
    peers.close();
    if (!stopped) {
      stopPeer();
    }
    coordination.close();
  }

  @Test
  void theResponseToAHeartbeatFillsAnEthernetFrameToo() {
    assertThat(peers.heartbeat(peer()).join().getSerializedSize()).isGreaterThan(1_500);
  }

  @Test
  void aShardRejectsThePeersOfAnotherCluster() {
    assertThat(coordination.view().config().getId()).isNotEmpty();
    try (PeerChannels foreign =
        PeerChannels.overNetwork(
            ServerSecurity.NONE.peers(), new ClusterHeader("another").sender())) {
      assertThatThrownBy(() ->
              foreign
                  .ranges(peer().getAddress())
                  .tellTime(TellTimeRequest.getDefaultInstance())
                  .get())
          .hasMessageContaining("belongs to another cluster");
    }
  }

  @Override
  protected Peers peers() {
    return peers;
  }

  @Override
  protected Member peer() {
    return requireNonNull(coordination.view().members().get("peer"));
  }

  @Override
  protected void stopPeer() {
    stopped = true;
    server.close();
  }

  @Override
  protected <T> T join(CompletableFuture<T> call) {
    return call.join();
  }
}
