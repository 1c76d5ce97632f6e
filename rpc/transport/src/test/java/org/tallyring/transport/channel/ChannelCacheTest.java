package org.tallyring.transport.channel;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class ChannelCacheTest {

  /** The server's HTTP/2 preface: a 3-byte length, the type SETTINGS, no flags, stream 0. */
  private static final byte[] EMPTY_HTTP2_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  private static final String TIMED_OUT = "UNAVAILABLE: no handshake within 3 s";

  private final ServerSocket server;
  private final String address;
  private final ChannelCache cache =
      new ChannelCache(
          target ->
              Grpc.newChannelBuilder(target, InsecureChannelCredentials.create())
                  .directExecutor()
                  .disableRetry(),
          Duration.ofSeconds(3),
          // gRPC's minimum.
          Duration.ofSeconds(10),
          Duration.ofSeconds(1),
          null);

  ChannelCacheTest() throws IOException {
    server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    address = "127.0.0.1:" + server.getLocalPort();
  }

  @AfterEach
  void close() throws IOException {
    cache.close();
    server.close();
  }

  private Future<?> call() {
    return call(address);
  }

  private Future<?> call(String target) {
    return TopologyServiceGrpc.newFutureStub(cache.channel(target))
        .getTopology(GetTopologyRequest.getDefaultInstance());
  }

  private static void assertFails(Future<?> call, String message) {
    assertThatThrownBy(() -> call.get(1, TimeUnit.MINUTES)).hasMessageContaining(message);
  }

  @Test
  void leavesAConnectionThatIsSilentBeforeOrAfterTheHandshake() throws IOException {
    Future<?> first = call();
    try (Socket silent = server.accept()) {
      assertFails(first, TIMED_OUT);
      // Returns only when the client has closed the connection.
      assertThat(silent.getInputStream().readAllBytes()).asString(US_ASCII).startsWith("PRI");
    }

    Future<?> second = call();
    try (Socket silent = server.accept()) {
      silent.getOutputStream().write(EMPTY_HTTP2_SETTINGS);
      assertFails(second, "UNAVAILABLE: Keepalive failed");
    }

    // This time the same channel reconnects.
    awaitState(ConnectivityState.IDLE);
    assertFails(call(), TIMED_OUT);
  }

  @Test
  void findsTheOnlyAddressOfANameThatResponds() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    Server healthy =
        NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0)).build().start();
    SeveralAddresses name =
        new SeveralAddresses(
            List.of(
                server.getLocalSocketAddress(),
                new InetSocketAddress(loopback, healthy.getPort())));
    NameResolverRegistry.getDefaultRegistry().register(name);
    try {
      assertFails(call("several:///name"), TIMED_OUT);

      // The server has no services, so UNIMPLEMENTED proves that it was reached.
      assertFails(call("several:///name"), "UNIMPLEMENTED");
    } finally {
      NameResolverRegistry.getDefaultRegistry().deregister(name);
      healthy.shutdownNow();
    }
  }

  @Test
  void theTimeoutStillAppliesToAChannelThatWasEvicted() {
    Future<?> call = call();
    awaitState(ConnectivityState.CONNECTING);
    cache.retainOnly(List.of());

    assertFails(call, TIMED_OUT);
  }

  @Test
  void aClosedCacheOpensNoConnection() {
    cache.close();

    assertFails(call(), "UNAVAILABLE: Channel shutdown");
  }

  private void awaitState(ConnectivityState state) {
    await().until(() -> cache.channel(address).getState(false) == state);
  }
}
