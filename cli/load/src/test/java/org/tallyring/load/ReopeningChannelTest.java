package org.tallyring.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.TopologyServiceGrpc;

final class ReopeningChannelTest {

  private final List<ManagedChannel> opened = new ArrayList<>();

  @AfterEach
  void close() {
    opened.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  void replacesAClosedChannelButNotAFailedOne() throws IOException {
    int port;
    try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = closed.getLocalPort();
    }
    Channel channel = new ReopeningChannel(() -> open(port));

    assertCannotConnect(channel);
    assertCannotConnect(channel);
    assertThat(opened).hasSize(1);

    opened.get(0).shutdownNow();
    assertCannotConnect(channel);
    assertThat(opened).hasSize(2);
  }

  private ManagedChannel open(int port) {
    ManagedChannel channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build();
    opened.add(channel);
    return channel;
  }

  private static void assertCannotConnect(Channel channel) {
    assertThatThrownBy(() ->
            TopologyServiceGrpc.newBlockingStub(channel)
                .getTopology(GetTopologyRequest.getDefaultInstance()))
        .hasMessage("UNAVAILABLE: io exception");
  }
}
