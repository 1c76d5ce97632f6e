package org.tallyring.aggregator.port;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.ssl.OpenSsl;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.Http1ServerConfig;
import io.vertx.core.http.Http2ServerConfig;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerBuilder;
import io.vertx.core.http.HttpServerConfig;
import io.vertx.core.http.WebSocketServerConfig;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.OpenSSLEngineOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TrustOptions;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.web.http.RestApi;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.transport.credential.CertificateFiles;

/** Serves gRPC and REST on one port, over HTTP/1.1 and HTTP/2. Nothing blocks its event loops. */
public final class PublicPort implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PublicPort.class);

  /**
   * A request fails if a load balancer sends it on a connection that the server is closing. AWS's
   * reuses idle connections for 60 s, and Google Cloud's for 600 s.
   */
  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(620);

  private static final Duration HTTP2_AGE = Duration.ofMinutes(10);

  /** A stream that waits for its handler holds its window. It must not stall its connection. */
  private static final int STREAM_WINDOW_BYTES = 1 << 20;

  private static final int CONNECTION_WINDOW_BYTES = 4 * STREAM_WINDOW_BYTES;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final InetSocketAddress address;
  private final ServerLimits limits;
  private final @Nullable CertificateFiles certificates;
  private final NewConnections connections;
  private final Sockets sockets;
  private final Vertx vertx;
  private final Http2Connections http2;
  private volatile int port;

  /**
   * Creates the event loops.
   *
   * @param certificates null for plaintext
   */
  public PublicPort(
      InetSocketAddress address,
      ServerLimits limits,
      @Nullable CertificateFiles certificates,
      AdmissionControl control) {
    this.address = address;
    this.limits = limits;
    this.certificates = certificates;
    connections =
        new NewConnections(
            limits.maxConnections(), control.unreadConnections(), control::isShedding);
    sockets = new Sockets(connections);
    VertxOptions options =
        new VertxOptions()
            .setEventLoopPoolSize(Runtime.getRuntime().availableProcessors())
            .setUseDaemonThread(true)
            // Admission control watches the loops. A pause would only cause stack traces here.
            .setMaxEventLoopExecuteTime(Long.MAX_VALUE)
            .setBlockedThreadCheckInterval(Duration.ofDays(1).toMillis())
            .setFileSystemOptions(
                new FileSystemOptions()
                    .setClassPathResolvingEnabled(false)
                    .setFileCachingEnabled(false));
    vertx = Vertx.builder().with(options).withTransport(sockets).build();
    http2 = new Http2Connections(vertx, HTTP2_AGE);
    eventLoops().forEach(control::watch);
    control.watch(Blocking.THREADS);
  }

  /**
   * Returns once the port is bound.
   *
   * @throws CompletionException if it cannot be
   */
  public void listen(Gate gate, MethodTable methods, RestApi rest) {
    // The listeners of all loops share a free port if they name the same negative one.
    SocketAddress shared =
        address.getPort() == 0
            ? SocketAddress.sharedRandomPort(1, address.getAddress().getHostAddress())
            : SocketAddress.inetSocketAddress(address);
    vertx
        .deployVerticle(
            () -> context -> listenOnThisLoop(shared, gate, methods, rest),
            new DeploymentOptions().setInstances(sockets.loops().size()))
        .toCompletionStage()
        .toCompletableFuture()
        .join();
  }

  private Future<HttpServer> listenOnThisLoop(
      SocketAddress shared, Gate gate, MethodTable methods, RestApi rest) {
    RequestLoop loop =
        sockets.loops().stream()
            .filter(each -> each.thread().inEventLoop())
            .findAny()
            .orElseThrow();
    RequestLoops.register(loop);
    HttpServerBuilder server =
        vertx.httpServerBuilder().with(config()).withConnectHandler(http2::add);
    if (certificates != null) {
      server.with(tls(certificates));
      if (OpenSsl.isAvailable()) {
        server.with(new OpenSSLEngineOptions());
      }
    }
    return server
        .build()
        .requestHandler(request -> {
          String type = request.getHeader(HttpHeaderNames.CONTENT_TYPE);
          if (type != null && type.startsWith("application/grpc")) {
            new GrpcExchange(request, loop, type, http2.lagOf(request.connection()))
                .start(gate, methods, rest);
          } else {
            new RestExchange(request, loop).start(rest);
          }
        })
        .invalidRequestHandler(RestExchange::rejectInvalid)
        .listen(shared)
        .onSuccess(bound -> port = bound.actualPort());
  }

  private HttpServerConfig config() {
    return new HttpServerConfig()
        .setIdleTimeout(IDLE_TIMEOUT)
        .setHandle100ContinueAutomatically(true)
        // There are no WebSockets, and their compression would limit pipelining to 128 requests.
        .setWebSocketConfig(
            new WebSocketServerConfig()
                .setUsePerFrameCompression(false)
                .setUsePerMessageCompression(false))
        .setHttp1Config(
            new Http1ServerConfig()
                .setMaxChunkSize(64 << 10)
                // Percent-encoding can triple the length of a 2,048-byte key in a path.
                .setMaxInitialLineLength(limits.headerBytes())
                .setMaxHeaderSize(limits.headerBytes()))
        .setHttp2Config(
            new Http2ServerConfig()
                .setRstFloodMaxRstFramePerWindow(limits.maxResets())
                .setRstFloodWindowDuration(Duration.ofSeconds(ServerLimits.RESET_WINDOW_SECONDS))
                .setConnectionWindowSize(CONNECTION_WINDOW_BYTES)
                .setInitialSettings(
                    new Http2Settings()
                        // The gate limits the calls, and says why.
                        .setMaxConcurrentStreams(Integer.MAX_VALUE)
                        .setInitialWindowSize(STREAM_WINDOW_BYTES)
                        .setMaxHeaderListSize(limits.headerBytes())));
  }

  /** The key and trust managers follow their files, so a new certificate needs no restart. */
  private static ServerSSLOptions tls(CertificateFiles certificates) {
    ServerSSLOptions tls =
        new ServerSSLOptions()
            .setKeyCertOptions(
                KeyCertOptions.wrap(
                    (X509KeyManager) Objects.requireNonNull(certificates.keyManager())));
    TrustManager accepted = certificates.trustManager();
    return accepted == null
        ? tls
        : tls.setTrustOptions(TrustOptions.wrap(accepted)).setClientAuth(ClientAuth.REQUEST);
  }

  public List<EventExecutor> eventLoops() {
    return sockets.loops().stream().map(RequestLoop::thread).toList();
  }

  public int port() {
    return port;
  }

  public int connections() {
    return connections.open();
  }

  public boolean isLoopback() {
    return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
  }

  /** Moves the clients of HTTP/2 off their connections, which close after their last call. */
  public void sendGoAway(Duration timeout) {
    http2.shutDown(timeout);
  }

  /** Releases the port and closes all connections; calls in flight fail. */
  @Override
  public void close() {
    try {
      vertx
          .close()
          .toCompletionStage()
          .toCompletableFuture()
          .get(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException stuck) {
      log.warn(
          "The aggregator's port did not close in time; it will be released when the process exits");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
