package org.tallyring.transport.channel;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.testkit.Tier;
import org.tallyring.transport.thread.TimerThread;

@Tag(Tier.EXTENDED)
final class IdleCheckTest {

  /** The server's HTTP/2 preface: a 3-byte length, the type SETTINGS, no flags, stream 0. */
  private static final byte[] EMPTY_HTTP2_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  private final InetAddress loopback = InetAddress.getLoopbackAddress();
  private final ServerSocket silent = new ServerSocket(0, 10, loopback);

  /** Responds to a probe at once, and never to a request for the topology. */
  private final Server healthy =
      NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0))
          .addService(
              new TopologyServiceGrpc.TopologyServiceImplBase() {
                @Override
                public void getTopology(
                    GetTopologyRequest request, StreamObserver<GetTopologyResponse> response) {}
              })
          .build()
          .start();

  private final TimerThread timer = new TimerThread("timer");
  private final CompletableFuture<ManagedChannel> second = new CompletableFuture<>();

  IdleCheckTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    healthy.shutdownNow();
    silent.close();
    timer.close();
  }

  /** Returns a connecting channel that is always idle, and whose check uses the second port. */
  private ManagedChannel connect(int port, int secondPort) {
    IdleCheck check =
        new IdleCheck(
            "the server",
            Duration.ZERO,
            timer,
            () -> {
              second.complete(
                  Grpc.newChannelBuilder(
                          "127.0.0.1:" + secondPort, InsecureChannelCredentials.create())
                      .build());
              return second.join();
            });
    ManagedChannel channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
            .intercept(check)
            .build();
    check.watch(channel);
    channel.getState(true);
    return channel;
  }

  private static Future<?> call(ManagedChannel channel) {
    await().until(() -> channel.getState(false) == ConnectivityState.READY);
    return TopologyServiceGrpc.newFutureStub(channel)
        .getTopology(GetTopologyRequest.getDefaultInstance());
  }

  @Test
  void closesASilentConnectionIfANewOneResponds() throws IOException {
    ManagedChannel channel = connect(silent.getLocalPort(), healthy.getPort());
    try (Socket dropped = silent.accept()) {
      dropped.getOutputStream().write(EMPTY_HTTP2_SETTINGS);

      Future<?> call = call(channel);

      assertThatThrownBy(() -> call.get(1, MINUTES)).hasMessageContaining("UNAVAILABLE");
      assertThat(channel.isShutdown()).isTrue();
    }
  }

  @Test
  void keepsASilentConnectionIfANewOneFailsToo() throws IOException {
    ManagedChannel channel = connect(silent.getLocalPort(), silent.getLocalPort());
    try (Socket paused = silent.accept()) {
      paused.getOutputStream().write(EMPTY_HTTP2_SETTINGS);

      Future<?> call = call(channel);
      silent.accept().close();
      silent.close();

      assertSurvivesTheCheck(call);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void keepsTheConnectionOfASlowCall() {
    ManagedChannel channel = connect(healthy.getPort(), healthy.getPort());
    try {
      assertSurvivesTheCheck(call(channel));
    } finally {
      channel.shutdownNow();
    }
  }

  private void assertSurvivesTheCheck(Future<?> call) {
    await().until(() -> second.isDone() && second.join().isShutdown());
    await().during(Duration.ofSeconds(1)).until(() -> !call.isDone());
  }
}
