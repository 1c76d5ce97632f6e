package org.tallyring.aggregator.server;

import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.port.PublicPort;
import org.tallyring.aggregator.web.ProcessHealth;
import org.tallyring.aggregator.web.http.AllowedOrigins;
import org.tallyring.aggregator.web.http.RestApi;
import org.tallyring.rpc.authentication.SecurityMeters;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.InFlightCalls;
import org.tallyring.rpc.overload.LoadMeters;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.transport.call.LocalShard;
import org.tallyring.transport.credential.Credentials;

/*
 * Startup: discovery starts first, and runs concurrently with the slower construction of the HTTP
 * server. The server listens before the cluster is known, and returns UNAVAILABLE (503 from
 * /healthz) until then.
 *
 * Threading: hot calls run on the event loops of the port and of gRPC, and on one timer loop. Cold
 * calls block on virtual threads.
 */

/**
 * The aggregator: a cache in front of the shards that serves gRPC and HTTP on one port. It is
 * stateless, so it can be stopped at any time. Thread-safe.
 */
public final class AggregatorServer implements AutoCloseable {

  /** How long a load balancer has to stop routing to a server whose readiness fails. */
  private static final Duration DEREGISTRATION_DELAY = Duration.ofSeconds(3);

  /** How long a shutdown waits for calls in flight; equals the timeout of a unary call. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

  private static final Logger logger = LoggerFactory.getLogger(AggregatorServer.class);

  private final AggregatorServices services;
  private final HealthStatusManager health = new HealthStatusManager();
  private final Gate gate;
  private final MethodTable methods;
  private final RestApi rest;
  private final PublicPort port;

  private AggregatorServer(
      AggregatorConfig config,
      AdmissionControl control,
      Supplier<Optional<String>> warning,
      BooleanSupplier ready,
      Supplier<Optional<String>> outage) {
    ServerSecurity security = config.security();
    SecurityMeters.register(config.metrics(), security, config.host());
    services = new AggregatorServices(config, control);
    ServerLimits limits = config.limits();
    InFlightCalls inFlight = new InFlightCalls(limits.calls());
    gate = new Gate(security, inFlight, services.admitter(), config.clock());
    var address = new InetSocketAddress(config.host(), config.port());
    port = new PublicPort(address, limits, security.certificates(), control);
    methods = services.methods();
    StandardServices.addTo(methods, health);
    setHealth(ServingStatus.NOT_SERVING);
    var _ = services.complete().thenRun(() -> setHealth(ServingStatus.SERVING));

    // Evaluated once, because it may resolve a host name.
    Optional<String> securityWarning = security.warning(config.host());
    securityWarning.ifPresent(logger::warn);
    var process =
        new ProcessHealth(
            () ->
                joinWarnings(
                    joinWarnings(warning.get(), securityWarning), security.certificateWarning()),
            () -> security.certificateWarning().isPresent(),
            ready,
            outage,
            gate.shutdown()::hasBegun);
    // With TLS, a browser checks the name itself.
    boolean unprotected = gate.isOpen() && security.certificates() == null && port.isLoopback();
    rest =
        new RestApi(
            gate,
            services.routes(process),
            new AllowedOrigins(
                config.origins(), unprotected ? config.host() : null, !gate.isOpen()));
    LoadMeters.register(config.metrics(), "aggregator", limits, inFlight, port::connections);
    if (security.isFromFiles()) {
      scheduleReload(security);
    }
  }

  private void setHealth(ServingStatus status) {
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    methods.services().forEach(service -> health.setStatus(service.getName(), status));
  }

  private static Optional<String> joinWarnings(Optional<String> one, Optional<String> other) {
    return one.isPresent() && other.isPresent()
        ? Optional.of(one.get() + "; " + other.get())
        : one.or(() -> other);
  }

  private void scheduleReload(ServerSecurity security) {
    services.schedule(
        () -> {
          // First, or one failed reload would end all revocation.
          scheduleReload(security);
          security.reload();
        },
        Credentials.READ_EVERY);
  }

  /**
   * Starts an aggregator and returns once it listens. {@link #complete()} signals when it can serve
   * queries.
   *
   * @throws IllegalStateException if the port cannot be bound
   */
  public static AggregatorServer start(AggregatorConfig config) {
    return start(config, Optional::empty);
  }

  /**
   * Starts an aggregator that is part of a larger process.
   *
   * @param warning supplies an additional warning for {@code /healthz}; empty if there is none
   * @throws IllegalStateException if the port cannot be bound
   */
  public static AggregatorServer start(
      AggregatorConfig config, Supplier<Optional<String>> warning) {
    return start(config, AdmissionControl.ofProcess(), warning, () -> true, Optional::empty);
  }

  /**
   * As {@link #start(AggregatorConfig, Supplier)}, with further conditions for the probes.
   *
   * @param control admits the calls of all servers of the process
   * @param ready must hold for {@code /readyz}
   * @param outage supplies a cause that fails {@code /healthz} and {@code /readyz}; empty if there
   *     is none
   */
  public static AggregatorServer start(
      AggregatorConfig config,
      AdmissionControl control,
      Supplier<Optional<String>> warning,
      BooleanSupplier ready,
      Supplier<Optional<String>> outage) {
    AggregatorServer aggregator = new AggregatorServer(config, control, warning, ready, outage);
    try {
      aggregator.port.listen(aggregator.gate, aggregator.methods, aggregator.rest);
    } catch (RuntimeException failure) {
      aggregator.close();
      throw new IllegalStateException(
          "The aggregator cannot listen on "
              + config.host()
              + ":"
              + config.port()
              + "; is another process using the port?",
          failure);
    }
    return aggregator;
  }

  /** Returns the bound port. */
  public int port() {
    return port.port();
  }

  /** The REST routes, such as {@code GET /top-k}. */
  public Set<String> routes() {
    return rest.routes().names();
  }

  List<EventExecutor> eventLoops() {
    return port.eventLoops();
  }

  MethodTable methods() {
    return methods;
  }

  /** Retries discovery immediately. Call it when a seed shard has just started. */
  public void retryDiscovery() {
    services.retryDiscovery();
  }

  /**
   * Registers a shard of this process, to be called without gRPC. Its address is {@code host:port}.
   */
  public void addInProcessShard(String address, LocalShard shard) {
    services.addInProcessShard(address, shard);
  }

  /** Rejects writes at once while this machine reaches no other, and so no quorum of bookies. */
  public void rejectWritesWhile(BooleanSupplier isolated) {
    services.rejectWritesWhile(isolated);
  }

  /** Completes when the topology is known and a collection has covered every range. */
  public CompletableFuture<Void> complete() {
    return services.complete();
  }

  /**
   * Stops without failing calls. Readiness fails and streams end with UNAVAILABLE, so that their
   * clients reconnect elsewhere. Other calls are served for 3 s more, unless the server listens on
   * loopback only. Then new calls are rejected, and those in flight get up to 10 s to finish.
   */
  public void closeGracefully() {
    drain();
    close();
  }

  /** The part of {@link #closeGracefully} that precedes {@link #close}. */
  public void drain() {
    health.enterTerminalState();
    gate.shutdown().begin();
    port.sendGoAway(DEREGISTRATION_DELAY.plus(DRAIN_TIMEOUT));
    try {
      if (!port.isLoopback()) {
        // A load balancer does not report when it has stopped routing, so there is no event to
        // await.
        Thread.sleep(DEREGISTRATION_DELAY.toMillis());
      }
      CompletableFuture<Void> idle = gate.shutdown().rejectNewCalls();
      // A load balancer may have sent the clients back here.
      port.sendGoAway(DRAIN_TIMEOUT);
      idle.get(DRAIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException timedOut) {
      logger.warn("Calls are still in flight after {} s and will fail", DRAIN_TIMEOUT.toSeconds());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException("waiting cannot fail", impossible);
    }
  }

  /** Stops listening and closes all connections; calls in flight fail. */
  @Override
  public void close() {
    port.close();
    services.close();
  }
}
