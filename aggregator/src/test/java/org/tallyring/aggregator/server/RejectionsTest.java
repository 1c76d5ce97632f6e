package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Tests how rejections reach HTTP/2 clients. The shards never respond to the namespace shop. */
final class RejectionsTest {
  private SecuredAggregator secured;
  private Http2Client client;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    secured = new SecuredAggregator(directory);
    client = new Http2Client(secured.running.aggregator.port());
    secured.running.servers.stubs.on(
        CounterServiceGrpc.getRecordMethod(),
        (request, call) -> {
          if (!request.getNamespace().equals("shop")) {
            call.onNext(RecordResponse.newBuilder().setApplied(1).build());
            call.onCompleted();
          }
        });
  }

  @AfterEach
  void stop() {
    client.close();
    secured.close();
  }

  @Test
  @Tag(Tier.EXTENDED)
  void anEarlyResponseIsCompleteAndFollowedByNoError() throws Exception {
    ByteBuf headers = Unpooled.buffer();
    new DefaultHttp2HeadersEncoder()
        .encodeHeaders(
            1,
            new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority("localhost")
                .path("/v1/namespaces/shop/events"),
            headers);
    ByteBuf frames = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    Http2CodecUtil.writeFrameHeader(frames, 0, Http2FrameTypes.SETTINGS, new Http2Flags(), 0);
    Http2CodecUtil.writeFrameHeader(
        frames,
        headers.readableBytes(),
        Http2FrameTypes.HEADERS,
        new Http2Flags().endOfHeaders(true),
        1);

    try (Socket connection =
        new Socket(InetAddress.getLoopbackAddress(), secured.running.aggregator.port())) {
      connection.setSoTimeout((int) Waits.TIMEOUT.toMillis());
      connection.getOutputStream().write(ByteBufUtil.getBytes(frames.writeBytes(headers)));
      DataInputStream input = new DataInputStream(connection.getInputStream());
      StringBuilder body = new StringBuilder();
      byte type;
      byte[] payload;
      do {
        int lengthAndType = input.readInt();
        type = (byte) lengthAndType;
        // The flags and the stream id.
        input.skipNBytes(5);
        payload = input.readNBytes(lengthAndType >>> 8);
        if (type == Http2FrameTypes.DATA) {
          body.append(new String(payload, StandardCharsets.UTF_8));
        }
      } while (type != Http2FrameTypes.RST_STREAM);

      assertThat(body).contains("UNAUTHENTICATED").endsWith("}");
      assertThat(Http2Error.valueOf(ByteBuffer.wrap(payload).getInt()))
          .isEqualTo(Http2Error.NO_ERROR);
    }
  }

  @Test
  void oneTenantsSegmentBatchesStallNeitherTheirConnectionNorAnotherTenant() {
    String shop = "shop:" + secured.token("shop", "ingest:shop");
    String blog = "blog:" + secured.token("blog", "ingest:blog");
    List<CompletableFuture<Http2Client.Response>> flood = new ArrayList<>();
    secured.running.admission.watch(probe -> {});
    await()
        .pollInSameThread()
        .until(() -> {
          for (int i = 0; i < 20; i++) {
            flood.add(track(shop, "test"));
          }
          return flood.stream().anyMatch(each -> each.isDone() && each.join().status() == 429);
        });

    assertThat(track(blog, "test").join().status()).isEqualTo(200);

    long began = System.nanoTime();
    assertThat(track(shop, "analytics-node-next/latest").join().status()).isIn(429, 504);
    assertThat(Duration.ofNanos(System.nanoTime() - began))
        .as("the server waits for an SDK that ignores Retry-After")
        .isGreaterThanOrEqualTo(Duration.ofMillis(500));
  }

  private CompletableFuture<Http2Client.Response> track(String writeKey, String agent) {
    String json =
        "{\"batch\":[{\"type\":\"track\",\"event\":\"Clicks\",\"properties\":{\"product_id\":\"a\"}}],\"writeKey\":\"%s\"}"
            .formatted(writeKey);
    byte[] body = (json + " ".repeat(16 << 10)).getBytes(StandardCharsets.UTF_8);
    return client.post("/v1/batch", body, Map.of("user-agent", agent));
  }
}
