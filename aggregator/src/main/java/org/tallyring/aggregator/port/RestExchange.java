package org.tallyring.aggregator.port;

import com.google.common.primitives.Longs;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.web.http.ResponseStream;
import org.tallyring.aggregator.web.http.RestApi;
import org.tallyring.aggregator.web.http.RestCall;
import org.tallyring.aggregator.web.http.RestErrors;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.RestTransport;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;

/** The codec of one HTTP request that is not gRPC. */
final class RestExchange extends Exchange implements RestTransport, ResponseStream {

  private static final Logger log = LoggerFactory.getLogger(RestExchange.class);

  private record FormattedDate(long second, String text) {}

  private static volatile FormattedDate date = new FormattedDate(0, "");

  private final @Nullable Deadline deadline;
  private @Nullable RestCall call;
  private @Nullable Buffer body;

  RestExchange(HttpServerRequest request, RequestLoop loop) {
    super(request, loop);
    String timeout = header(RestRequest.TIMEOUT_HEADER);
    Long millis = timeout == null ? null : Longs.tryParse(timeout);
    deadline =
        millis == null || millis < 1
            ? null
            : Deadline.after(
                Math.min(millis, Call.DEFAULT_TIMEOUT.toMillis()), TimeUnit.MILLISECONDS);
  }

  void start(RestApi rest) {
    listen();
    call = rest.open(request.method().name(), request.path(), request.query(), this);
    call.onHeaders();
  }

  /** Responds to a request that is not valid HTTP/1, after which Vert.x closes the connection. */
  static void rejectInvalid(HttpServerRequest request) {
    RestResponse error =
        switch (request.decoderResult().cause()) {
          case TooLongHttpLineException _ ->
              RestErrors.ofHttp(414, "the URL is longer than limits.header-bytes");
          case TooLongHttpHeaderException _ ->
              RestErrors.ofHttp(431, "the headers are larger than limits.header-bytes");
          default ->
              RestErrors.ofHttp(400, "malformed (expected: HTTP/1.1, with a percent-encoded URL)");
        };
    HttpServerResponse response = request.response().setStatusCode(error.status());
    error.headers().forEach(response.headers()::add);
    var _ = response.putHeader("connection", "close").end(Buffer.buffer(error.body()));
  }

  @Override
  void onData(Buffer data) {
    if (call != null && call.awaitsBody()) {
      body = body == null ? data : body.appendBuffer(data);
      call.onBytes(body.length());
    }
  }

  @Override
  void onLastData() {
    if (call != null && call.awaitsBody()) {
      byte[] bytes = body == null ? new byte[0] : body.getBytes();
      body = null;
      call.onBody(bytes);
    }
  }

  @Override
  public void respond(RestResponse result) {
    onLoop(() -> {
      body = null;
      if (response.headWritten()) {
        // An event stream may end at any time, and its client reconnects.
        if (Objects.requireNonNull(call()).policy().lifetime() == Lifetime.ENDLESS) {
          finish(response.end());
        } else {
          reset();
        }
        return;
      }
      response.setStatusCode(result.status());
      result.headers().forEach(response.headers()::add);
      responseHeaders().set(HttpHeaderNames.DATE, date());
      Consumer<ResponseStream> stream = result.stream();
      if (request.method().name().equals("HEAD")) {
        if (stream == null) {
          response.putHeader("content-length", Integer.toString(result.body().length));
        }
        finish(response.end());
      } else if (stream == null) {
        finish(
            result.body().length == 0
                ? response.end()
                : response.end(Buffer.buffer(result.body())));
      } else {
        var _ = response.setChunked(true).writeHead();
        stream.accept(this);
      }
    });
  }

  private static String date() {
    long millis = System.currentTimeMillis();
    FormattedDate latest = date;
    if (latest.second() != millis / 1_000) {
      latest =
          new FormattedDate(
              millis / 1_000, DateFormatter.format(Date.from(Instant.ofEpochMilli(millis))));
      date = latest;
    }
    return latest.text();
  }

  @Override
  public void write(byte[] bytes, Runnable onWritten) {
    onLoop(() -> {
      var _ = response.write(Buffer.buffer(bytes)).onSuccess(_ -> loop.execute(onWritten));
    });
  }

  @Override
  public void close() {
    onLoop(() -> finish(response.end()));
  }

  @Override
  public void abort() {
    onLoop(this::reset);
  }

  @Override
  void onEnd(boolean left, boolean timedOut) {
    body = null;
    if (left) {
      log.debug("A client disconnected before the response: {}", name());
    }
    if (call != null) {
      call.call().end(left);
    }
  }

  @Override
  @Nullable Runnable chargeDiscarding() {
    try {
      return call == null ? null : call.call().memory().chargeOpenRequest()::release;
    } catch (StatusRuntimeException noHeap) {
      return null;
    }
  }

  @Override
  @Nullable Call call() {
    return call == null ? null : call.call();
  }

  @Override
  boolean streamsRequests() {
    return false;
  }

  @Override
  public String name() {
    return request.method() + " " + request.path();
  }

  @Override
  public @Nullable Deadline deadline() {
    return deadline;
  }

  @Override
  public Iterable<Map.Entry<String, String>> headers() {
    return request.headers();
  }
}
