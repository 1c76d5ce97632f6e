package org.tallyring.aggregator.server;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableMap;
import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.metric.NoopMeterRegistry;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerConfig;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckService;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckServiceBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.healthcheck.SettableHealthChecker;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.AuthInterceptor;
import org.tallyring.access.CallLimitInterceptor;
import org.tallyring.access.DeniedCallInterceptor;
import org.tallyring.access.DeniedCallLog;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.LoadMeters;
import org.tallyring.access.SecurityMeters;
import org.tallyring.access.ServerLimits;
import org.tallyring.access.ServerSecurity;
import org.tallyring.access.overload.AdmissionControl;
import org.tallyring.aggregator.grpc.GrpcErrors;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.aggregator.web.http.EarlyRejections;
import org.tallyring.aggregator.web.http.ProtocolSetup;
import org.tallyring.aggregator.web.http.StreamedRequests;
import org.tallyring.proto.call.DirectMethods;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/*
 * Startup: discovery starts first, and runs concurrently with the slower construction of the HTTP
 * server. The server listens before the cluster is known, and returns UNAVAILABLE (503 from
 * /healthz) until then.
 *
 * Threading: nothing blocks, so everything runs on the Armeria and gRPC event loops and on one
 * timer loop. Armeria's blocking executor, which only Armeria uses, gets 4 threads instead of 200.
 *
 * Shutdown: after closing the ports and connections, Armeria waits for Netty's 2 s quiet period on
 * the acceptor loop. close() does not wait for that, and returns when the ports are closed.
 */

/**
 * The aggregator: a cache in front of the shards that serves gRPC and HTTP on one port. It is
 * stateless, so it can be stopped at any time. Thread-safe.
 */
public final class AggregatorServer implements AutoCloseable {

  /** The maximum size of a gRPC request message. */
  static final int MAX_MESSAGE_BYTES = 4 << 20;

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration STOP_POLL_INTERVAL = Duration.ofMillis(10);

  /** How long a load balancer has to stop routing to a server whose readiness fails. */
  private static final Duration DEREGISTRATION_DELAY = Duration.ofSeconds(3);

  /** How long a shutdown waits for calls in flight; equals the timeout of a unary call. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

  /** An HTTP/2 connection is closed if it does not reply to a ping within another interval. */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(15);

  /**
   * A request fails if a load balancer sends it on a connection that the server is closing. AWS's
   * reuses idle connections for 60 s, and Google Cloud's for 600 s.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(620);

  private static final String NOT_READY =
      "{\"status\":\"not_serving\",\"cause\":\"the node is starting, stopping or repairing replicas\"}";

  private static final Logger logger = LoggerFactory.getLogger(AggregatorServer.class);

  private final AggregatorServices services;
  private final SettableHealthChecker health;
  private final GracefulShutdown shutdown;
  private final Server server;

  private AggregatorServer(
      AggregatorConfig config,
      AdmissionControl control,
      Supplier<Optional<String>> warning,
      BooleanSupplier ready,
      Supplier<Optional<String>> outage) {
    ServerSecurity security = config.security();
    SecurityMeters.register(config.metrics(), security, config.host());
    CommonPools.workerGroup().forEach(control::watch);
    services = AggregatorServices.start(config, control);
    health = new SettableHealthChecker(false);
    var _ = services.complete().thenRun(() -> health.setHealthy(true));

    ServerLimits limits = config.limits();
    InFlightCalls inFlight = new InFlightCalls(limits.calls());
    OpenStreams streams = new OpenStreams();
    shutdown = new GracefulShutdown(streams);
    DeniedCallLog denials = new DeniedCallLog(security, config.clock());
    var newConnections = new NewConnections(control.unreadConnections(), control::isShedding);
    ServerBuilder builder =
        serverBuilder(new InetSocketAddress(config.host(), config.port()), security)
            .blockingTaskExecutor(4)
            .pingInterval(PING_INTERVAL)
            .idleTimeout(IDLE_TIMEOUT)
            // One read per turn of the event loop. By default a turn reads up to 1 MiB, or 10,000
            // calls, which all stay on the heap until its end, and delay the admitted ones.
            // The first read takes a whole request, because a turn is long during a surge.
            .childChannelOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(4 << 10, 16 << 10, 64 << 10))
            .disableServerHeader()
            // Armeria would log rejections with stack traces. The error handlers log the bugs.
            .unloggedExceptionsReportInterval(Duration.ZERO)
            // By default, Armeria's meters would go to the global registry.
            .meterRegistry(NoopMeterRegistry.get())
            .gracefulShutdownTimeoutMillis(0, 0)
            .maxNumConnections(limits.maxConnections())
            // Percent-encoding can triple the length of a 2,048-byte key in a path.
            .http1MaxInitialLineLength(limits.headerBytes())
            .http1MaxHeaderSize(limits.headerBytes())
            .http2MaxHeaderListSize(limits.headerBytes())
            .http2MaxResetFramesPerWindow(limits.maxResets(), ServerLimits.RESET_WINDOW_SECONDS)
            // Streams are unbounded. RestLimit bounds the other gRPC calls, with a gRPC status.
            .maxRequestLength(0)
            .childChannelPipelineCustomizer(pipeline ->
                ProtocolSetup.install(
                    pipeline,
                    security.certificates() != null,
                    newConnections.reachedLoop(pipeline.channel()),
                    new EarlyRejections(services.entrance(), security),
                    shutdown::track))
            .service(
                GrpcService.builder()
                    .addServices(services.grpcServices())
                    .addService(healthService())
                    .addService(ProtoReflectionServiceV1.newInstance())
                    .jsonMarshallerFactory(LazyJsonMarshaller::new)
                    .maxRequestMessageLength(MAX_MESSAGE_BYTES)
                    // The last one runs first.
                    .intercept(
                        new ReflectionReadyDeferral(),
                        services.admission(),
                        new AuthInterceptor(security.authenticator()),
                        new DeniedCallInterceptor(denials),
                        new TransportAttributes(),
                        new CallLimitInterceptor(inFlight),
                        shutdown)
                    .exceptionHandler(new GrpcErrors())
                    .build(),
                List.of(StreamedRequests::ofGrpc));
    services.addRest(builder, inFlight, streams, denials);
    // Evaluated once, because it may resolve a host name.
    Optional<String> securityWarning = security.warning(config.host());
    securityWarning.ifPresent(logger::warn);
    builder.decorator(
        "/healthz",
        new HealthWarning(
            () ->
                joinWarnings(
                    joinWarnings(warning.get(), securityWarning), security.certificateWarning()),
            () -> security.certificateWarning().isPresent()));
    builder.decorator(
        "/readyz",
        (next, context, request) ->
            ready.getAsBoolean()
                ? next.serve(context, request)
                : HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE, MediaType.JSON_UTF_8, NOT_READY));
    for (String path : List.of("/healthz", "/readyz")) {
      builder.decorator(
          path,
          (next, context, request) -> {
            Optional<String> cause = outage.get();
            return cause.isEmpty()
                ? next.serve(context, request)
                : HttpResponse.ofJson(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    ImmutableMap.of("status", "not_serving", "cause", cause.get()));
          });
    }
    builder.decorator(shutdown);
    server = builder.build();
    LoadMeters.register(config.metrics(), "aggregator", limits, inFlight, server::numConnections);
    if (security.isFromFiles()) {
      scheduleReload(security);
    }
  }

  /**
   * Preloads the classes that dominate startup time. Optional: a process can call it while it does
   * other work before {@link #start}.
   */
  public static void preloadClasses() {
    // On first use, Armeria builds its JSON marshallers for errors.
    var unusedGrpc = GrpcService.builder();
    var unusedServer = Server.builder();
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

  private static ServerBuilder serverBuilder(InetSocketAddress address, ServerSecurity security) {
    CertificateFiles certificates = security.certificates();
    if (certificates == null) {
      return Server.builder().http(address);
    }
    return Server.builder()
        .https(address)
        .tls(new KeyManagerFactoryWrapper(requireNonNull(certificates.keyManager())))
        .tlsCustomizer(context -> {
          TrustManager accepted = certificates.trustManager();
          if (accepted != null) {
            context.trustManager(accepted).clientAuth(ClientAuth.OPTIONAL);
          }
        });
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
      aggregator.server.start().join();
    } catch (RuntimeException failure) {
      aggregator.services.close();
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
    return server.activeLocalPort();
  }

  ServerConfig httpConfig() {
    return server.config();
  }

  /** Retries discovery immediately. Call it when a seed shard has just started. */
  public void retryDiscovery() {
    services.retryDiscovery();
  }

  /**
   * Registers a shard of this process, to be called without gRPC. Its address is {@code host:port}.
   */
  public void addInProcessShard(String address, DirectMethods methods) {
    services.addInProcessShard(address, methods);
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
    boolean loopback =
        server.activePorts().keySet().stream()
            .allMatch(port -> port.getAddress().isLoopbackAddress());
    health.setHealthy(false);
    shutdown.begin();
    try {
      if (!loopback) {
        // A load balancer does not report when it has stopped routing, so there is no event to
        // await.
        Thread.sleep(DEREGISTRATION_DELAY.toMillis());
      }
      shutdown.rejectNewCalls().get(DRAIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException timedOut) {
      logger.warn("Calls are still in flight after {} s and will fail", DRAIN_TIMEOUT.toSeconds());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException("waiting cannot fail", impossible);
    }
  }

  /**
   * Stops listening and closes all connections; calls in flight fail. Waits at most 1 s for the
   * port to close.
   */
  @Override
  public void close() {
    health.setHealthy(false);
    List<InetSocketAddress> addresses = List.copyOf(server.activePorts().keySet());
    var _ = server.closeAsync();
    CompletableFuture<Void> portsClosed = new CompletableFuture<>();
    awaitPortsClosed(addresses, portsClosed);
    try {
      portsClosed.get(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException timedOut) {
      logger.warn(
          "The aggregator's port did not close in time; it will be released when the process exits");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException("waiting cannot fail", impossible);
    }
    services.close();
  }

  private GrpcHealthCheckService healthService() {
    GrpcHealthCheckServiceBuilder service = GrpcHealthCheckService.builder().checkers(health);
    for (String name :
        List.of(
            QueryServiceGrpc.SERVICE_NAME,
            TopKServiceGrpc.SERVICE_NAME,
            CounterServiceGrpc.SERVICE_NAME,
            AdminServiceGrpc.SERVICE_NAME,
            TopologyServiceGrpc.SERVICE_NAME)) {
      service.serviceCheckers(name, health);
    }
    return service.build();
  }

  private void awaitPortsClosed(
      List<InetSocketAddress> addresses, CompletableFuture<Void> portsClosed) {
    if (server.activePorts().isEmpty() && addresses.stream().allMatch(AggregatorServer::isFree)) {
      portsClosed.complete(null);
    } else {
      services.schedule(() -> awaitPortsClosed(addresses, portsClosed), STOP_POLL_INTERVAL);
    }
  }

  /** With NIO, a closed channel keeps its port until its selector runs again. */
  private static boolean isFree(InetSocketAddress address) {
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(address);
      return true;
    } catch (IOException inUse) {
      return false;
    }
  }
}
