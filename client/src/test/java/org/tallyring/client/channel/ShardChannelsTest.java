package org.tallyring.client.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.TopologyServiceGrpc;

final class ShardChannelsTest {

  @AutoClose
  private final ShardChannels channels = new ShardChannels(InProcessChannelBuilder::forName);

  @Test
  void reusesOneChannelPerAddress() {
    assertThat(channels.channel("a:1")).isSameAs(channels.channel("a:1"));
    assertThat(channels.channel("a:1")).isNotSameAs(channels.channel("b:1"));
  }

  @Test
  void retainOnlyShutsDownTheOtherChannels() {
    ManagedChannel gone = channels.channel("a:1");
    ManagedChannel kept = channels.channel("b:1");
    channels.retainOnly(List.of("b:1", "c:1"));

    assertThat(gone.isShutdown()).isTrue();
    assertThat(kept.isShutdown()).isFalse();
    assertThat(channels.channel("a:1")).isNotSameAs(gone);
  }

  @Test
  void firstCallAfterAServerReturnsReachesIt() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    String address = "127.0.0.1:" + port;
    try (ShardChannels overNetwork = new ShardChannels()) {
      ManagedChannel refused = overNetwork.channel(address);
      assertThat(codeOfCall(refused)).isEqualTo(Status.Code.UNAVAILABLE);
      // gRPC fails the call before it publishes the state.
      await().until(() -> refused.getState(false) == ConnectivityState.TRANSIENT_FAILURE);
      Server server =
          NettyServerBuilder.forAddress(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
              .build()
              .start();
      try {
        // The server has no services, so UNIMPLEMENTED proves that it was reached.
        assertThat(codeOfCall(overNetwork.channel(address))).isEqualTo(Status.Code.UNIMPLEMENTED);
      } finally {
        server.shutdownNow();
      }
    }
  }

  private static Status.Code codeOfCall(ManagedChannel channel) {
    try {
      TopologyServiceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(10, TimeUnit.SECONDS)
          .getTopology(GetTopologyRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException failure) {
      return failure.getStatus().getCode();
    }
  }

  @Test
  void closeTerminatesChannelsAndShutsDownNewOnes() {
    ManagedChannel channel = channels.channel("a:1");
    channels.close();

    assertThat(channel.isTerminated()).isTrue();
    // A query that races with a server's stop must fail as a call, and not as a bug.
    assertThat(channels.channel("b:1").isShutdown()).isTrue();
  }
}
