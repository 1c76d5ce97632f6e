package org.tallyring.client.channel;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.tallyring.client.loop.EventLoop;

/**
 * Tracks which servers this client can reach, so that reads and writes avoid the same ones.
 *
 * <p>It distinguishes a silent server from a slow call by probes, which are health checks on the
 * call's own connection. gRPC's keepalive cannot, because it pings at most every 10 s. Probes are
 * sent only while a call waits or a server is avoided. Confined to the loop.
 *
 * <p>The client leaves a shard after about 0.1 s if it refuses connections or its name does not
 * resolve, after 0.5 s if it has never responded, and after 1.5 s if it stops responding. It
 * returns once the shard has responded for {@link #PROBATION}, and logs both switches.
 */
public final class Reachability {

  /** How often a waiting call asks {@link #shouldLeave}. */
  public static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  /** Long, because a client may never be able to reach the shards, and each probe reconnects. */
  private static final Duration SILENT_PROBE_INTERVAL = Duration.ofSeconds(5);

  /** How long a server that was lost must respond, so that a flapping link stays unused. */
  private static final Duration PROBATION = Duration.ofSeconds(5);

  /** Any response will do, so the client needs no dependency for the health messages. */
  private static final MethodDescriptor<Empty, Empty> PROBE =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  /** From the best to the worst. A server that was never probed is trusted. */
  private enum State {
    TRUSTED,
    ON_PROBATION,
    SILENT
  }

  private final ShardChannels channels;
  private final EventLoop loop;
  private final Map<String, Server> servers = new HashMap<>();

  public Reachability(ShardChannels channels, EventLoop loop) {
    this.channels = channels;
    this.loop = loop;
  }

  /**
   * Runs {@code leave} once if a waiting call {@linkplain #shouldLeave should leave} its server.
   */
  public void monitor(
      String address, List<String> candidates, BooleanSupplier waiting, Runnable leave) {
    if (candidates.size() < 2) {
      return;
    }
    loop.schedule(
        () -> {
          if (!waiting.getAsBoolean()) {
            return;
          }
          if (shouldLeave(address, candidates)) {
            leave.run();
          } else {
            monitor(address, candidates, waiting, leave);
          }
        },
        CHECK_INTERVAL);
  }

  /** Probes the server of a waiting call, and returns whether it is silent while another is not. */
  public boolean shouldLeave(String address, Collection<String> candidates) {
    probe(address);
    Server server = server(address);
    if (server.probing && hasPassed(CHECK_INTERVAL, server.probedAt)) {
      // The alternatives are then known by the time that the probe is overdue.
      candidates.forEach(this::probe);
    }
    return server.silent && !alternatives(address, candidates).isEmpty();
  }

  /**
   * The best replacements of an avoided server, among the candidates that have responded since it
   * was lost. Probes the candidates, so a later call may find more. Empty if the server is not
   * avoided.
   */
  public List<String> alternatives(String address, Collection<String> candidates) {
    State own = stateOf(address);
    if (own == State.TRUSTED) {
      return List.of();
    }
    candidates.forEach(this::probe);
    long lostAt = server(address).lostAt;
    List<String> trusted = responding(candidates, State.TRUSTED, lostAt);
    return trusted.isEmpty() && own == State.SILENT
        ? responding(candidates, State.ON_PROBATION, lostAt)
        : trusted;
  }

  /** An older response may precede the fault, which can affect several addresses of one machine. */
  private List<String> responding(Collection<String> candidates, State state, long lostAt) {
    return candidates.stream()
        .filter(other -> stateOf(other) == state)
        .filter(other -> lostAt - server(other).respondedAt <= PROBE_TIMEOUT.toNanos())
        .toList();
  }

  /** Whether a server is silent or on probation. It is then probed, to detect its return. */
  public boolean isAvoided(String address) {
    State state = stateOf(address);
    if (state != State.TRUSTED) {
      probe(address, state == State.SILENT ? SILENT_PROBE_INTERVAL : PROBE_INTERVAL);
    }
    return state != State.TRUSTED;
  }

  /** Whether a server is avoided, and another candidate is more likely to respond. */
  public boolean hasBetter(String address, Collection<String> candidates) {
    return isAvoided(address)
        && candidates.stream().anyMatch(other -> stateOf(other).compareTo(stateOf(address)) < 0);
  }

  /** Notes that a call to a server has succeeded. */
  public void responded(String address) {
    server(address).responded();
  }

  /** Drops the state of all other servers. */
  public void retainOnly(Collection<String> addresses) {
    servers.keySet().retainAll(addresses);
  }

  /** Probes a server, unless a probe is in flight or has just ended. */
  public void probe(String address) {
    probe(address, PROBE_INTERVAL);
  }

  private void probe(String address, Duration interval) {
    Server server = server(address);
    if (server.probing || !hasPassed(interval, server.probedAt)) {
      return;
    }
    server.probing = true;
    server.probedAt = loop.nanoTime();
    try {
      ManagedChannel channel = channels.channel(address);
      server.wasConnected |= channel.getState(false) == ConnectivityState.READY;
      ClientCalls.asyncUnaryCall(
          channel.newCall(PROBE, CallOptions.DEFAULT), Empty.getDefaultInstance(), server);
    } catch (IllegalArgumentException malformedAddress) {
      server.probed(false);
      return;
    }
    server.limitProbe();
  }

  private Server server(String address) {
    return servers.computeIfAbsent(address, absent -> new Server());
  }

  private State stateOf(String address) {
    Server server = servers.get(address);
    if (server == null) {
      return State.TRUSTED;
    } else if (server.silent) {
      return State.SILENT;
    }
    return server.onProbation ? State.ON_PROBATION : State.TRUSTED;
  }

  private boolean hasPassed(Duration duration, long since) {
    return loop.nanoTime() - since >= duration.toNanos();
  }

  /** The state of one server, and the observer of its probes. */
  private final class Server implements StreamObserver<Empty> {

    /** When the probe in flight was sent, or the last one ended. */
    long probedAt = loop.nanoTime() - Duration.ofDays(1).toNanos();

    long respondedAt = probedAt;
    long lostAt;
    long returnedAt;
    boolean onProbation;
    boolean probing;
    boolean silent;
    boolean wasConnected;

    /**
     * Limits the wait for the probe in flight. It has no deadline, because its late response is the
     * first sign of a return.
     *
     * <p>A server that was never connected gets only the last step. It may be behind a firewall,
     * and a false alarm costs neither a retry nor a probation. The last step is a separate timer,
     * so that after a pause of this process a response that has arrived is read first.
     */
    void limitProbe() {
      long sentAt = probedAt;
      Runnable expire =
          () -> {
            if (probing && probedAt == sentAt) {
              lost();
            }
          };
      loop.schedule(
          () -> loop.schedule(expire, CHECK_INTERVAL),
          wasConnected ? PROBE_TIMEOUT.minus(CHECK_INTERVAL) : Duration.ZERO);
    }

    void probed(boolean reached) {
      probing = false;
      probedAt = loop.nanoTime();
      if (reached) {
        responded();
      } else {
        lost();
      }
    }

    void lost() {
      if (!silent) {
        silent = true;
        lostAt = loop.nanoTime();
      }
    }

    void responded() {
      respondedAt = loop.nanoTime();
      if (silent) {
        onProbation = wasConnected;
        returnedAt = respondedAt;
      } else if (hasPassed(PROBATION, returnedAt)) {
        onProbation = false;
      }
      silent = false;
      wasConnected = true;
    }

    @Override
    public void onNext(Empty response) {}

    @Override
    public void onError(Throwable failure) {
      boolean reached = Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE;
      loop.execute(() -> probed(reached));
    }

    @Override
    public void onCompleted() {
      loop.execute(() -> probed(true));
    }
  }
}
