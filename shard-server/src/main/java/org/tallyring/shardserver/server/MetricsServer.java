package org.tallyring.shardserver.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.grpc.StatusRuntimeException;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.tallyring.access.Authenticator;
import org.tallyring.access.Grant;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.ServerSecurity;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.shardserver.ownership.memory.StateMemory;

/**
 * What operators' tools ask of a shard over HTTP: {@code GET /metrics} in Prometheus's text format,
 * and three questions that are answered with 200 or 503 and a sentence. Thread-safe.
 *
 * <ul>
 *   <li>{@code GET /livez}: does the process answer? Always 200; who hears nothing may restart it.
 *   <li>{@code GET /readyz}: has it its part of the work, so that the next one may be restarted?
 *   <li>{@code GET /healthz}: is it as it should be?
 * </ul>
 */
public final class MetricsServer implements AutoCloseable {

  /** Two, so that a scraper that reads slowly does not keep a health check waiting. */
  private static final int THREADS = 2;

  private static final List<String> PLAIN_TEXT = List.of("text/plain; charset=utf-8");

  private static final Set<String> PATHS = Set.of("/metrics", "/healthz", "/livez", "/readyz");

  private final HttpServer server;
  private final ExecutorService threads;

  private MetricsServer(HttpServer server, ExecutorService threads) {
    this.server = server;
    this.threads = threads;
  }

  /**
   * Listens, for a server that is ready when it is healthy.
   *
   * @param host the address to listen on
   * @param port the port to listen on; 0 for any
   * @param registry what {@code /metrics} shows
   * @param health what {@code /healthz} says
   * @throws IOException if the port cannot be bound
   */
  public static MetricsServer start(
      String host, int port, PrometheusMeterRegistry registry, Supplier<Health> health)
      throws IOException {
    return start(host, port, registry, health, () -> health.get().isServing());
  }

  /**
   * As above.
   *
   * @param ready what {@code /readyz} says
   */
  public static MetricsServer start(
      String host,
      int port,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready)
      throws IOException {
    return start(
        host, port, registry, health, ready, StateMemory.ofProcess()::warning, ServerSecurity.NONE);
  }

  /**
   * As above, encrypted as the server's other port is; {@code /metrics} is for those who may read
   * everything.
   *
   * @param security of the server that it is about
   */
  public static MetricsServer start(
      String host,
      int port,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready,
      ServerSecurity security)
      throws IOException {
    // Looked up once: the host may be a name.
    Optional<String> open = security.warning(host);
    return start(
        host,
        port,
        registry,
        health,
        ready,
        () -> either(StateMemory.ofProcess().warning(), open),
        security);
  }

  private static Optional<String> either(Optional<String> one, Optional<String> other) {
    return one.isPresent() && other.isPresent()
        ? Optional.of(one.get() + "; " + other.get())
        : one.or(() -> other);
  }

  /** As above, with what {@code /healthz} warns of besides. */
  static MetricsServer start(
      String host,
      int port,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready,
      Supplier<Optional<String>> warning,
      ServerSecurity security)
      throws IOException {
    HttpServer server = listening(new InetSocketAddress(host, port), security);
    ExecutorService threads =
        Executors.newFixedThreadPool(
            THREADS,
            task -> {
              Thread thread = new Thread(task, "metrics");
              thread.setDaemon(true);
              return thread;
            });
    server.setExecutor(threads);
    server.createContext(
        "/", exchange -> answer(exchange, registry, health, ready, warning, security.gate()));
    server.start();
    return new MetricsServer(server, threads);
  }

  private static HttpServer listening(InetSocketAddress address, ServerSecurity security)
      throws IOException {
    CertificateFiles certificates = security.certificates();
    if (certificates == null) {
      return HttpServer.create(address, 0);
    }
    HttpsServer server = HttpsServer.create(address, 0);
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {certificates.keyManager()}, null, null);
      server.setHttpsConfigurator(new HttpsConfigurator(context));
      return server;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot enable TLS on the metrics port", e);
    }
  }

  private static void answer(
      HttpExchange exchange,
      PrometheusMeterRegistry registry,
      Supplier<Health> health,
      BooleanSupplier ready,
      Supplier<Optional<String>> warning,
      Authenticator gate)
      throws IOException {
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
        sendMetrics(exchange, registry, gate);
      } else if (path.equals("/livez")) {
        send(exchange, 200, "alive\n");
      } else if (path.equals("/readyz")) {
        boolean isReady = ready.getAsBoolean();
        send(exchange, isReady ? 200 : 503, isReady ? "ready\n" : "not ready\n");
      } else {
        Health now = health.get();
        send(exchange, now.isServing() ? 200 : 503, sentence(now, warning.get()) + "\n");
      }
    }
  }

  private static void sendMetrics(
      HttpExchange exchange, PrometheusMeterRegistry registry, Authenticator gate)
      throws IOException {
    try {
      RequiredPermission.require(
          gate.identify(exchange.getRequestHeaders().getFirst("Authorization"), null),
          Role.READ,
          Grant.EVERYWHERE);
    } catch (StatusRuntimeException refused) {
      int status =
          switch (refused.getStatus().getCode()) {
            case UNAUTHENTICATED -> 401;
            case UNAVAILABLE -> 503;
            default -> 403;
          };
      send(exchange, status, refused.getStatus().getDescription() + "\n");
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

  /** The port that is listened on. */
  public int port() {
    return server.getAddress().getPort();
  }

  /** Stops at once; calls under way fail. */
  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
