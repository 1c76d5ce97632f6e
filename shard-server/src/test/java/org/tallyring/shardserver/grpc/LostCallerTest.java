package org.tallyring.shardserver.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class LostCallerTest {

  private static final String HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final byte[] EMPTY_HTTP2_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  @Test
  void disconnectsAClientThatIgnoresKeepalivePings() throws Exception {
    Server server =
        ShardEndpoint.withKeepalive(
                NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    InsecureServerCredentials.create()),
                Duration.ofMillis(50),
                Duration.ofMillis(50))
            .build()
            .start();
    try (Socket caller = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
      caller.setSoTimeout(30_000);
      caller.getOutputStream().write(HTTP2_PREFACE.getBytes(US_ASCII));
      caller.getOutputStream().write(EMPTY_HTTP2_SETTINGS);
      caller.getOutputStream().flush();
      InputStream received = caller.getInputStream();

      assertThat(received.readAllBytes()).as("all until the server hung up").isNotEmpty();
    } finally {
      server.shutdownNow();
    }
  }
}
