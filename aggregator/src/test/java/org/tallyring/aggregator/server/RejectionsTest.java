package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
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
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.testkit.Waits;

/** Tests how rejections reach HTTP/2 clients. The shards never respond to the namespace shop. */
final class RejectionsTest {
  private SecuredAggregator secured;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    secured = new SecuredAggregator(directory);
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
    secured.close();
  }

  @Test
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
      int lastDataBytes = -1;
      do {
        int lengthAndType = input.readInt();
        type = (byte) lengthAndType;
        // The flags and the stream id.
        input.skipNBytes(5);
        payload = input.readNBytes(lengthAndType >>> 8);
        if (type == Http2FrameTypes.DATA) {
          body.append(new String(payload, StandardCharsets.UTF_8));
          lastDataBytes = payload.length;
        }
      } while (type != Http2FrameTypes.RST_STREAM);

      assertThat(body).contains("UNAUTHENTICATED").endsWith("}");
      assertThat(lastDataBytes).as("curl 7 needs the end in a frame of its own").isZero();
      assertThat(Http2Error.valueOf(ByteBuffer.wrap(payload).getInt()))
          .isEqualTo(Http2Error.NO_ERROR);
    }
  }

  @Test
  void oneTenantsSegmentBatchesStallNeitherTheirConnectionNorAnotherTenant() {
    String shop = "shop:" + secured.token("shop", "ingest:shop");
    String blog = "blog:" + secured.token("blog", "ingest:blog");
    WebClient client = WebClient.of("h2c://127.0.0.1:" + secured.running.aggregator.port());
    List<CompletableFuture<AggregatedHttpResponse>> flood = new ArrayList<>();
    secured.running.admission.watch(probe -> {});
    await()
        .pollInSameThread()
        .until(() -> {
          for (int i = 0; i < 20; i++) {
            flood.add(track(client, shop, "test"));
          }
          return flood.stream()
              .anyMatch(each -> each.isDone() && each.join().status().code() == 429);
        });

    assertThat(track(client, blog, "test").join().status().code()).isEqualTo(200);

    long began = System.nanoTime();
    assertThat(track(client, shop, "analytics-node-next/latest").join().status().code())
        .isIn(429, 504);
    assertThat(Duration.ofNanos(System.nanoTime() - began))
        .as("the server waits for an SDK that ignores Retry-After")
        .isGreaterThanOrEqualTo(Duration.ofMillis(500));
  }

  private static CompletableFuture<AggregatedHttpResponse> track(
      WebClient client, String writeKey, String agent) {
    String json =
        "{\"batch\":[{\"type\":\"track\",\"event\":\"Clicks\",\"properties\":{\"product_id\":\"a\"}}],\"writeKey\":\"%s\"}"
            .formatted(writeKey);
    return client
        .prepare()
        .post("/v1/batch")
        .header("user-agent", agent)
        .content(json + " ".repeat(16 << 10))
        .responseTimeout(Waits.TIMEOUT)
        .execute()
        .aggregate();
  }
}
