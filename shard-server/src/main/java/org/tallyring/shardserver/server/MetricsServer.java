package org.tallyring.shardserver.server;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.grpc.StatusRuntimeException;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.shard.Health;
import org.tallyring.shardserver.shard.ShardHealth;
import org.tallyring.transport.credential.CertificateFiles;

/**
 * Serves {@code GET /metrics} in the Prometheus text format, and three probes that return 200 or
 * 503 with a line of text. Thread-safe.
 *
 * <ul>
 *   <li>{@code GET /livez}: liveness. Always 200; a supervisor may restart a process that does not
 *       respond.
 *   <li>{@code GET /readyz}: readiness. The server has taken on its share of the work, so a rolling
 *       restart may proceed.
 *   <li>{@code GET /healthz}: health, with the reason for any degradation.
 * </ul>
 */
public final class MetricsServer implements AutoCloseable {

  /** Two, so that a slow scraper does not block a health check. */
  private static final int THREADS = 2;

  private static final List<String> PLAIN_TEXT = List.of("text/plain; charset=utf-8");

  private static final Set<String> PATHS = Set.of("/metrics", "/healthz", "/livez", "/readyz");

  /**
   * The sources of the responses.
   *
   * @param exposure the warning of {@code security}; computed once, because it may need a DNS
   *     lookup
   */
  private record Pages(
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready,
      ServerSecurity security,
      Optional<String> exposure) {

    Optional<String> warning() {
      return Stream.of(StateMemory.ofProcess().warning(), exposure, security.certificateWarning())
          .flatMap(Optional::stream)
          .reduce((first, second) -> first + "; " + second);
    }
  }

  private final HttpServer server;
  private final ExecutorService threads;

  private MetricsServer(HttpServer server, ExecutorService threads) {
    this.server = server;
    this.threads = threads;
  }

  /**
   * Starts a server without TLS, which is ready while it is healthy and not busy.
   *
   * @param port 0 for any free port
   * @param registry backs {@code /metrics}
   * @param health backs {@code /healthz}
   * @throws IOException if the port cannot be bound
   */
  public static MetricsServer start(
      String host,
      int port,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier busy)
      throws IOException {
    BooleanSupplier ready = () -> health.get().isServing() && !busy.getAsBoolean();
    return start(
        host, port, new Pages(registry, health, ready, ServerSecurity.NONE, Optional.empty()));
  }

  /**
   * Starts a server with the main port's TLS certificate and authentication. {@code /metrics}
   * requires read permission on all namespaces.
   *
   * @param security the security settings of the monitored server
   */
  public static MetricsServer start(
      String host,
      int port,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready,
      ServerSecurity security)
      throws IOException {
    return start(host, port, new Pages(registry, health, ready, security, security.warning(host)));
  }

  private static MetricsServer start(String host, int port, Pages pages) throws IOException {
    HttpServer server = bind(new InetSocketAddress(host, port), pages.security);
    ExecutorService threads =
        Executors.newFixedThreadPool(
            THREADS, new ThreadFactoryBuilder().setNameFormat("metrics").setDaemon(true).build());
    server.setExecutor(threads);
    server.createContext("/", exchange -> handle(exchange, pages));
    server.start();
    return new MetricsServer(server, threads);
  }

  private static HttpServer bind(InetSocketAddress address, ServerSecurity security)
      throws IOException {
    CertificateFiles certificates = security.certificates();
    if (certificates == null) {
      return HttpServer.create(address, 0);
    }
    HttpsServer server = HttpsServer.create(address, 0);
    server.setHttpsConfigurator(new HttpsConfigurator(certificates.context()));
    return server;
  }

  private static void handle(HttpExchange exchange, Pages pages) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (!PATHS.contains(path)) {
        send(
            exchange,
            404,
            "path: " + path + " (expected: /metrics, /healthz, /livez or /readyz)\n");
      } else if (!exchange.getRequestMethod().equals("GET")) {
        exchange.getResponseHeaders().set("Allow", "GET");
        send(exchange, 405, "method: " + exchange.getRequestMethod() + " (expected: GET)\n");
      } else if (path.equals("/metrics")) {
        sendMetrics(exchange, pages.registry, pages.security.authenticator());
      } else if (path.equals("/livez")) {
        send(exchange, 200, "alive\n");
      } else if (path.equals("/readyz")) {
        boolean isReady = pages.ready.getAsBoolean();
        send(exchange, isReady ? 200 : 503, isReady ? "ready\n" : "not ready\n");
      } else {
        Health current = pages.health.get();
        send(exchange, current.isServing() ? 200 : 503, sentence(current, pages.warning()) + "\n");
      }
    }
  }

  private static void sendMetrics(
      HttpExchange exchange, PrometheusMeterRegistry registry, Authenticator gate)
      throws IOException {
    try {
      RequiredPermission.require(
          gate.identify(exchange.getRequestHeaders().getFirst("Authorization"), null),
          Role.METRICS,
          Grant.EVERYWHERE);
    } catch (StatusRuntimeException denied) {
      int status =
          switch (denied.getStatus().getCode()) {
            case UNAUTHENTICATED -> 401;
            case UNAVAILABLE -> 503;
            default -> 403;
          };
      send(exchange, status, denied.getStatus().getDescription() + "\n");
      return;
    }
    exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    send(exchange, 200, registry.scrape());
  }

  private static String sentence(Health health, Optional<String> warning) {
    if (warning.isEmpty()) {
      return health.sentence();
    }
    return health == ShardHealth.SERVING
        ? "degraded: " + warning.get()
        : health.sentence() + "; " + warning.get();
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().putIfAbsent("Content-Type", PLAIN_TEXT);
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  /** The bound port. */
  public int port() {
    return server.getAddress().getPort();
  }

  /** Stops immediately; requests in flight fail. */
  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
