package org.tallyring.aggregator.port;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.Transport;
import org.tallyring.transport.call.Tasks;
import org.tallyring.transport.round.Scheduler;

/**
 * What the codecs of gRPC and REST share: the headers of a request, its timeout and its end. The
 * methods of {@link Transport} are thread-safe, and all others run on the event loop.
 */
abstract class Exchange implements Transport {

  /** How long a client may take to read the rest of a response. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(60);

  /** How long the rest of a request is discarded after its response. */
  private static final Duration DISCARD_TIMEOUT = Duration.ofSeconds(10);

  private static final long NO_ERROR = 0;
  private static final long INTERNAL_ERROR = 2;

  // Built once, because an overload ends thousands of calls per second with it.
  @SuppressWarnings("StaticAssignmentOfThrowable")
  private static final StatusRuntimeException TIMED_OUT =
      Errors.of(
          Status.Code.DEADLINE_EXCEEDED,
          ErrorReason.ERROR_REASON_DEADLINE,
          "the request timed out");

  final HttpServerRequest request;
  final HttpServerResponse response;
  final RequestLoop loop;

  /** Whether the last part of the response has been passed to the connection. */
  boolean finished;

  /** Whether the call is over. */
  volatile boolean ended;

  /** The tasks of other threads that have not run. Later ones must not overtake them. */
  private final AtomicInteger queued = new AtomicInteger();

  private final Map<String, String> addedHeaders = new ConcurrentHashMap<>(2);
  private @Nullable ScheduledFuture<?> timer;
  private @Nullable Runnable afterDiscarding;
  private boolean expired;
  private boolean closed;

  Exchange(HttpServerRequest request, RequestLoop loop) {
    this.request = request;
    this.response = request.response();
    this.loop = loop;
  }

  /** Null if the request was rejected before it became a call. */
  abstract @Nullable Call call();

  abstract void onData(Buffer data);

  abstract void onLastData();

  /** Whether the client may take any time to send its request. */
  abstract boolean streamsRequests();

  abstract void onEnd(boolean left, boolean timedOut);

  /** Must precede the response. */
  final void listen() {
    response.closeHandler(_ -> onClosed());
    request.handler(data -> {
      if (!finished) {
        onData(data);
      }
    });
    request.endHandler(_ -> {
      stopDiscarding();
      if (!finished) {
        onLastData();
      }
    });
    // Most requests arrive whole within one turn of the event loop, and many end in it.
    loop.execute(this::afterFirstTurn);
  }

  private void afterFirstTurn() {
    Call call = call();
    if (call != null && !finished && !ended) {
      try {
        call.memory().awaitRequest();
        checkTimeout(call);
      } catch (StatusRuntimeException noHeap) {
        call.abort(noHeap);
      }
    }
  }

  private void checkTimeout(Call call) {
    if (call.timesOut() || !(call.hasArrived() || streamsRequests())) {
      Duration left = call.timeout();
      if (left.isPositive()) {
        setTimer(() -> checkTimeout(call), left);
      } else {
        expired = true;
        call.abort(TIMED_OUT);
      }
    } else if (request.version() == HttpVersion.HTTP_1_1 && !response.headWritten()) {
      // A restore can outlast the idle timeout, and HTTP/1 has no pings.
      setTimer(
          () -> {
            if (!response.headWritten()) {
              var _ = response.writeContinue();
            }
            checkTimeout(call);
          },
          PublicPort.IDLE_TIMEOUT.dividedBy(2));
    }
  }

  private void setTimer(Runnable task, Duration delay) {
    cancelTimer();
    timer = loop.thread().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  /** Runs a task on the event loop, after the earlier ones, unless the response is complete. */
  final void onLoop(Runnable task) {
    if (queued.get() == 0 && loop.thread().inEventLoop()) {
      runIfOpen(task);
      return;
    }
    queued.incrementAndGet();
    loop.execute(() -> {
      queued.decrementAndGet();
      runIfOpen(task);
    });
  }

  private void runIfOpen(Runnable task) {
    if (!finished && !ended) {
      Tasks.run(task, bug -> reset());
    }
  }

  /** Returns the headers of the response, with those that handlers have set. */
  final MultiMap responseHeaders() {
    MultiMap headers = response.headers();
    addedHeaders.forEach(headers::set);
    return headers;
  }

  /** Ends the call once its response has been written, so that unread responses are bounded. */
  final void finish(Future<Void> written) {
    finished = true;
    var _ = written.onComplete(_ -> end(/* left= */ false));
    loop.execute(() -> {
      if (!ended) {
        setTimer(this::reset, WRITE_TIMEOUT);
      }
    });
  }

  /** Breaks off the response, so that the client cannot take it for complete. */
  final void reset() {
    finished = true;
    var _ = isHttp2() ? response.reset(INTERNAL_ERROR) : request.connection().close();
    end(/* left= */ false);
  }

  private void onClosed() {
    closed = true;
    stopDiscarding();
    end(/* left= */ !finished);
  }

  private void end(boolean left) {
    if (!ended) {
      ended = true;
      cancelTimer();
      onEnd(left, expired);
      if (!closed && !request.isEnded()) {
        discardRest();
      }
    }
  }

  /**
   * Reads on after an early response, because many clients lose that if their upload fails. A gRPC
   * client does not, and its stream is stopped at once, as RFC 9113 asks in section 8.1.
   */
  private void discardRest() {
    request.resume();
    if (request.isEnded()) {
      return;
    }
    if (!isHttp2()) {
      afterDiscarding = () -> {};
      setTimer(() -> request.connection().close(), DISCARD_TIMEOUT);
      return;
    }
    afterDiscarding = chargeDiscarding();
    if (afterDiscarding == null) {
      var _ = response.reset(NO_ERROR);
    } else {
      setTimer(() -> response.reset(NO_ERROR), DISCARD_TIMEOUT);
    }
  }

  /** Returns what releases the charge for an HTTP/2 stream that stays open; null to stop it. */
  abstract @Nullable Runnable chargeDiscarding();

  private void stopDiscarding() {
    if (afterDiscarding != null) {
      afterDiscarding.run();
      afterDiscarding = null;
      cancelTimer();
    }
  }

  final boolean isHttp2() {
    return request.version() == HttpVersion.HTTP_2;
  }

  @Override
  public final @Nullable String header(String name) {
    // HTTP/2 has it in a pseudo-header.
    if (isHttp2() && name.equals("host")) {
      return Objects.toString(request.authority(), null);
    }
    return request.getHeader(name);
  }

  @Override
  public final long headerBytes() {
    long bytes = request.uri().length();
    for (Map.Entry<String, String> header : request.headers()) {
      bytes += header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  @Override
  public final void setHeader(String name, String value) {
    addedHeaders.put(name, value);
  }

  @Override
  public final String address() {
    return request.remoteAddress() == null ? "" : request.remoteAddress().hostAddress();
  }

  @Override
  public final @Nullable SSLSession tlsSession() {
    return request.sslSession();
  }

  @Override
  public final Scheduler executor() {
    return loop;
  }
}
