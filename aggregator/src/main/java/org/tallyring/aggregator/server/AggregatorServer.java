package org.tallyring.aggregator.server;

import static java.util.Objects.requireNonNull;

import com.linecorp.armeria.common.metric.NoopMeterRegistry;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckService;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckServiceBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.healthcheck.SettableHealthChecker;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
import org.tallyring.aggregator.collect.InProcessShard;
import org.tallyring.aggregator.grpc.GrpcErrors;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/*
 * Start: looking for the cluster begins first and goes on by itself while the HTTP server is put
 * together, which takes longer. The server listens before anything is known and says so (UNAVAILABLE,
 * 503 from /healthz) until it is.
 *
 * Threads: nothing here waits, so that everything runs on the event loops of Armeria and gRPC and on
 * one loop of our own for timers. Armeria's executor for blocking work would make up to 200 threads;
 * it gets four, for what Armeria itself runs there.
 *
 * Stop: Armeria ends by letting the one event loop that accepts connections rest for Netty's two
 * seconds of quiet, after the ports and all connections are closed. Nobody needs that loop any more,
 * so close() returns when the ports are closed.
 */

/**
 * An aggregator: a cache in front of the shards that answers over gRPC and HTTP on one port. It
 * holds nothing that the shards do not, so it can be stopped at any time.
 *
 * <p>Thread-safe.
 */
public final class AggregatorServer implements AutoCloseable {

  /** The largest message taken over gRPC. */
  static final int MAX_MESSAGE_BYTES = 4 << 20;

  private static final Duration STOP_LIMIT = Duration.ofSeconds(1);
  private static final Duration STOP_POLL = Duration.ofMillis(10);

  /** How long a load balancer has to stop routing to a server whose readiness fails. */
  private static final Duration DEREGISTRATION = Duration.ofSeconds(3);

  /** The timeout of a unary call. */
  private static final Duration IN_FLIGHT_LIMIT = Duration.ofSeconds(10);

  private static final Logger logger = LoggerFactory.getLogger(AggregatorServer.class);

  private final AggregatorServices services;
  private final SettableHealthChecker health;
  private final GracefulShutdown shutdown;
  private final Server server;

  private AggregatorServer(AggregatorConfig config, Supplier<Optional<String>> warning) {
    ServerSecurity security = config.security();
    SecurityMeters.register(config.metrics(), security, config.host());
    services = AggregatorServices.start(config);
    health = new SettableHealthChecker(false);
    var unused = services.complete().thenRun(() -> health.setHealthy(true));

    ServerLimits limits = config.limits();
    InFlightCalls underWay = new InFlightCalls(limits.calls());
    OpenStreams streams = new OpenStreams();
    shutdown = new GracefulShutdown(streams);
    DeniedCallLog denials = new DeniedCallLog(security, config.clock());
    ServerBuilder builder =
        listening(new InetSocketAddress(config.host(), config.port()), security)
            .blockingTaskExecutor(4)
            .disableServerHeader()
            // Its own meters would go to the registry of the whole process.
            .meterRegistry(NoopMeterRegistry.get())
            .gracefulShutdownTimeoutMillis(0, 0)
            .maxNumConnections(limits.mostConnections())
            // A key of 2,048 bytes can take three times as many in a path.
            .http1MaxInitialLineLength(limits.headerBytes())
            .http1MaxHeaderSize(limits.headerBytes())
            .http2MaxHeaderListSize(limits.headerBytes())
            // Streams have no length; unary calls are bounded by the size of their message.
            .maxRequestLength(0)
            .service(
                GrpcService.builder()
                    .addServices(services.overGrpc())
                    .addService(healthService())
                    .addService(ProtoReflectionServiceV1.newInstance())
                    .jsonMarshallerFactory(LazyJsonMarshaller::new)
                    .maxRequestMessageLength(MAX_MESSAGE_BYTES)
                    // The last one runs first.
                    .intercept(
                        new ReflectionReadyDeferral(),
                        new AuthInterceptor(security.gate()),
                        new DeniedCallInterceptor(denials),
                        new TransportAttributes(),
                        new CallLimitInterceptor(underWay),
                        shutdown)
                    .exceptionHandler(new GrpcErrors())
                    .build());
    services.addRest(builder, underWay, streams, denials);
    // Looked up once: the host may be a name.
    Optional<String> open = security.warning(config.host());
    open.ifPresent(logger::warn);
    builder.decorator("/healthz", new HealthWarning(() -> either(warning.get(), open)));
    builder.decorator(shutdown);
    server = builder.build();
    LoadMeters.register(config.metrics(), "aggregator", limits, underWay, server::numConnections);
    if (security.isFromFiles()) {
      readAgain(security);
    }
  }

  /**
   * Loads what takes longest of a start and needs nothing that a start would give it, for a program
   * that has something else to do first. It is no part of a start, only sooner.
   */
  public static void loadBeforehand() {
    // Armeria makes translators of errors into JSON when it is first asked for this.
    var unusedGrpc = GrpcService.builder();
    var unusedServer = Server.builder();
  }

  private static Optional<String> either(Optional<String> one, Optional<String> other) {
    return one.isPresent() && other.isPresent()
        ? Optional.of(one.get() + "; " + other.get())
        : one.or(() -> other);
  }

  private void readAgain(ServerSecurity security) {
    services.schedule(
        () -> {
          security.readAgain();
          readAgain(security);
        },
        Credentials.READ_EVERY);
  }

  private static ServerBuilder listening(InetSocketAddress address, ServerSecurity security) {
    CertificateFiles certificates = security.certificates();
    if (certificates == null) {
      return Server.builder().http(address);
    }
    return Server.builder()
        .https(address)
        .tls(new KeyManagerFactoryWrapper(requireNonNull(certificates.keyManager())))
        .tlsCustomizer(
            context -> {
              TrustManager accepted = certificates.trustManager();
              if (accepted != null) {
                context.trustManager(accepted).clientAuth(ClientAuth.OPTIONAL);
              }
            });
  }

  /**
   * Starts an aggregator. It listens when this returns; when it can answer is told by {@link
   * #complete()}.
   *
   * @throws IllegalStateException if the port cannot be listened on
   */
  public static AggregatorServer start(AggregatorConfig config) {
    return start(config, Optional::empty);
  }

  /**
   * Starts an aggregator that is part of a larger process.
   *
   * @param warning what {@code /healthz} warns of besides; empty if there is nothing
   * @throws IllegalStateException if the port cannot be listened on
   */
  public static AggregatorServer start(
      AggregatorConfig config, Supplier<Optional<String>> warning) {
    AggregatorServer aggregator = new AggregatorServer(config, warning);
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

  /** The port it listens on. */
  public int port() {
    return server.activeLocalPort();
  }

  /** Looks for the cluster at once, since one of its shards has just started. */
  public void lookNow() {
    services.lookNow();
  }

  /** Tells of a shard of this process, which listens on an address, {@code host:port}. */
  public void meet(String address, InProcessShard shard) {
    services.meet(address, shard);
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
    boolean loopback =
        server.activePorts().keySet().stream()
            .allMatch(port -> port.getAddress().isLoopbackAddress());
    health.setHealthy(false);
    shutdown.begin();
    try {
      if (!loopback) {
        Thread.sleep(DEREGISTRATION.toMillis());
      }
      shutdown.rejectNewCalls().get(IN_FLIGHT_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException late) {
      logger.warn(
          "Calls are still in flight after {} s and will fail", IN_FLIGHT_LIMIT.toSeconds());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException("waiting cannot fail", impossible);
    }
    close();
  }

  /** Stops listening and ends all connections; calls under way fail. Takes well under a second. */
  @Override
  public void close() {
    health.setHealthy(false);
    var unused = server.closeAsync();
    CompletableFuture<Void> portsClosed = new CompletableFuture<>();
    awaitPortsClosed(portsClosed);
    try {
      portsClosed.get(STOP_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException late) {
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

  private void awaitPortsClosed(CompletableFuture<Void> portsClosed) {
    if (server.activePorts().isEmpty()) {
      portsClosed.complete(null);
    } else {
      services.schedule(() -> awaitPortsClosed(portsClosed), STOP_POLL);
    }
  }
}
