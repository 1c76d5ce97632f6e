package org.tallyring.shardserver.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Finds the shards whose connections carry calls but no responses. Heartbeats can miss that,
 * because they have their own connections and go only to a few shards. Thread-safe.
 *
 * <p>A call may be slow for a good reason. So a connection without responses first gets a probe,
 * which the shard answers at once. As for heartbeats, time is counted in checks.
 */
public final class CallStalls {

  static final int CHECKS_UNTIL_PROBE = 4;
  static final int CHECKS_UNTIL_STALLED = 20;

  /** The outcomes that need not come from the server. */
  private static final Set<Status.Code> LOCAL =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  private static final class Connection implements ClientInterceptor {

    /** Whether a call has started since the last response. */
    volatile boolean awaited;

    /** Whether a response has arrived since the last check. */
    volatile boolean responded;

    // Guarded by the lock of the enclosing object.
    int silentChecks;
    CompletableFuture<?> probe = CompletableFuture.completedFuture(null);

    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
        MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<RespT> listener, Metadata headers) {
          awaited = true;
          super.start(observe(listener), headers);
        }
      };
    }

    <T> ClientCall.Listener<T> observe(ClientCall.Listener<T> listener) {
      return new SimpleForwardingClientCallListener<>(listener) {
        @Override
        public void onMessage(T message) {
          onResponse();
          super.onMessage(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
          if (!LOCAL.contains(status.getCode())) {
            onResponse();
          }
          super.onClose(status, trailers);
        }
      };
    }

    void onResponse() {
      responded = true;
      awaited = false;
    }
  }

  private final Map<String, Connection> connections = new ConcurrentHashMap<>();

  /** Observes the calls to an address. */
  ClientInterceptor observer(String address) {
    return connections.computeIfAbsent(address, absent -> new Connection());
  }

  /**
   * Runs one periodic check, and returns those of the addresses that have stalled.
   *
   * @param probe sends a call that needs no work on the observed connection to an address
   */
  public synchronized Set<String> check(
      Collection<String> addresses, Function<String, CompletableFuture<?>> probe) {
    Set<String> stalled = new HashSet<>();
    connections.forEach((address, connection) -> {
      boolean silent = connection.awaited && !connection.responded && addresses.contains(address);
      connection.responded = false;
      connection.silentChecks = silent ? connection.silentChecks + 1 : 0;
      if (connection.silentChecks >= CHECKS_UNTIL_PROBE && connection.probe.isDone()) {
        connection.probe = probe.apply(address);
      }
      if (connection.silentChecks >= CHECKS_UNTIL_STALLED) {
        stalled.add(address);
      }
    });
    return stalled;
  }
}
