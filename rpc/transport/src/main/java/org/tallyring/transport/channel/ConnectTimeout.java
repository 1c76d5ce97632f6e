package org.tallyring.transport.channel;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;
import org.tallyring.transport.thread.TimerThread;

/**
 * Closes a channel that takes too long to connect, and gives its failed calls that reason.
 *
 * <p>gRPC waits forever for the server's HTTP/2 settings, and sends no keepalive ping until they
 * arrive. A load balancer without a backend can accept a connection and never send them.
 * Thread-safe.
 */
final class ConnectTimeout implements ClientInterceptor {

  private final String address;
  private final Duration limit;
  private final TimerThread timer;
  private volatile boolean expired;

  /** Whether the current outage is in the log. */
  private volatile boolean logged;

  ConnectTimeout(String address, Duration limit, boolean logged, TimerThread timer) {
    this.address = address;
    this.limit = limit;
    this.logged = logged;
    this.timer = timer;
  }

  /** Limits every connection attempt of the channel. */
  void watch(ManagedChannel channel) {
    ConnectivityState state = channel.getState(false);
    CompletableFuture<Void> changed = new CompletableFuture<>();
    if (state == ConnectivityState.CONNECTING) {
      timer.onTimeout(changed, limit, () -> expire(channel));
    } else if (state == ConnectivityState.READY) {
      logged = false;
    }
    channel.notifyWhenStateChanged(
        state,
        () -> {
          // After a graceful shutdown, calls still wait for the connection, so the timer stays.
          if (!channel.isShutdown()) {
            changed.complete(null);
            watch(channel);
          }
        });
  }

  boolean hasExpired() {
    return expired;
  }

  private void expire(ManagedChannel channel) {
    boolean log = !logged && !channel.isShutdown();
    expired = true;
    // First, because starting the logger can take seconds.
    channel.shutdownNow();
    if (log) {
      // Not a constant, because starting the logger would slow down every short CLI command.
      LoggerFactory.getLogger(ConnectTimeout.class)
          .warn(
              "Cannot connect to {}: {}. The next call reconnects; if this persists, check the"
                  + " server and any load balancer or proxy in front of it.",
              address,
              reason());
    }
  }

  private String reason() {
    return "no handshake within " + limit.toSeconds() + " s";
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                boolean aborted = expired && status.getCode() == Status.Code.UNAVAILABLE;
                super.onClose(aborted ? status.withDescription(reason()) : status, trailers);
              }
            },
            headers);
      }
    };
  }
}
