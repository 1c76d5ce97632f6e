package org.tallyring.aggregator.port;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpVersion;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Pings the HTTP/2 connections, and moves their clients to new ones: at a shutdown, and at a
 * maximum age. A stub resolves its target again only then, and so finds the nodes that have joined.
 * Thread-safe.
 */
final class Http2Connections {

  /** A connection is closed once it has left two pings without a reply. */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(15);

  private static final long NO_ERROR = 0;

  private final Vertx vertx;
  private final Duration minAge;
  private final Map<HttpConnection, ReadLag> open = new ConcurrentHashMap<>();

  /** Each connection gets up to 20% more than {@code minAge}, so that they do not end together. */
  Http2Connections(Vertx vertx, Duration minAge) {
    this.vertx = vertx;
    this.minAge = minAge;
  }

  /** Must run on the connection's event loop. */
  @SuppressWarnings("deprecation") // shutdown(), which replaces goAway, rejects calls in flight.
  void add(HttpConnection connection) {
    if (connection.protocolVersion() != HttpVersion.HTTP_2) {
      return;
    }
    AtomicInteger unanswered = new AtomicInteger();
    long pings =
        vertx.setPeriodic(PING_INTERVAL.toMillis(), _ -> keepAlive(connection, unanswered));
    long age = (long) (minAge.toMillis() * ThreadLocalRandom.current().nextDouble(1, 1.2));
    // The highest stream id rejects no call that is in flight. The client closes the connection
    // after its last call.
    long aged = vertx.setTimer(age, _ -> connection.goAway(NO_ERROR, Integer.MAX_VALUE));
    open.put(connection, new ReadLag(onReply -> ping(connection, onReply), System::nanoTime));
    connection.closeHandler(_ -> {
      vertx.cancelTimer(pings);
      vertx.cancelTimer(aged);
      open.remove(connection);
    });
  }

  /** Returns null for HTTP/1, and for a closed connection. */
  @Nullable ReadLag lagOf(HttpConnection connection) {
    return open.get(connection);
  }

  private static void keepAlive(HttpConnection connection, AtomicInteger unanswered) {
    if (unanswered.getAndIncrement() >= 2) {
      var _ = connection.close();
    } else {
      ping(connection, () -> unanswered.set(0));
    }
  }

  private static void ping(HttpConnection connection, Runnable onReply) {
    var _ = connection.ping(Buffer.buffer(new byte[8])).onSuccess(_ -> onReply.run());
  }

  /** Sends GOAWAY. Each connection closes after its last call, or after a timeout. */
  void shutDown(Duration timeout) {
    for (HttpConnection connection : open.keySet()) {
      var _ = connection.shutdown(timeout);
    }
  }
}
