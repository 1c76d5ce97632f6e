package org.tallyring.shardserver.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;
import org.tallyring.transport.credential.Credentials;

final class PeerChannelsTest {

  @Test
  void theFirstCallAfterAPeerRestartsSucceeds() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    HealthStatusManager health = new HealthStatusManager();
    health.setStatus(PeerChannels.healthName("shard-1"), ServingStatus.SERVING);
    try (PeerChannels peers = PeerChannels.overNetwork(Credentials.NONE)) {
      ManagedChannel refused = peers.channel("127.0.0.1:" + port);
      assertThat(peers.isRunning("shard-1", "127.0.0.1:" + port)).isFalse();
      // gRPC fails the call before it publishes the state.
      await().until(() -> refused.getState(false) == ConnectivityState.TRANSIENT_FAILURE);
      Server peer =
          NettyServerBuilder.forAddress(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
              .addService(health.getHealthService())
              .build()
              .start();
      try {
        assertThat(peers.isRunning("shard-1", "127.0.0.1:" + port)).isTrue();
      } finally {
        peer.shutdownNow();
      }
    }
  }
}
