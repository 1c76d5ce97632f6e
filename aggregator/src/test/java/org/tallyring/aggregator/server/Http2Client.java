package org.tallyring.aggregator.server;

import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Posts over one HTTP/2 connection without TLS, which the JDK's client cannot open. */
final class Http2Client implements AutoCloseable {

  /** A response. Its fields are its headers and its trailers. */
  record Response(int status, MultiMap fields) {}

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final HttpClientAgent client;

  Http2Client(int port) {
    client =
        vertx.createHttpClient(
            new HttpClientOptions()
                .setDefaultHost("127.0.0.1")
                .setDefaultPort(port)
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false));
  }

  CompletableFuture<Response> post(String path, byte[] body, Map<String, String> headers) {
    CompletableFuture<Response> result = new CompletableFuture<>();
    // On the event loop, so that the response cannot end before it has a handler.
    vertx.runOnContext(_ -> {
      var _ =
          client
              .request(HttpMethod.POST, path)
              .compose(request -> {
                headers.forEach(request::putHeader);
                return request.send(Buffer.buffer(body));
              })
              .compose(response ->
                  response
                      .end()
                      .map(_ ->
                          new Response(
                              response.statusCode(),
                              MultiMap.caseInsensitiveMultiMap()
                                  .addAll(response.headers())
                                  .addAll(response.trailers()))))
              .onComplete(result::complete, result::completeExceptionally);
    });
    return result;
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
