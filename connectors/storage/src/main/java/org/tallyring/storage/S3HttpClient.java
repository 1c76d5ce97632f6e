package org.tallyring.storage;

import com.google.common.base.Suppliers;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;
import software.amazon.awssdk.utils.FunctionalUtils;

/** Adds proxies by scheme and a write timeout to the JDK's HTTP client. Thread-safe. */
final class S3HttpClient implements SdkHttpClient {

  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;
  private static final int CHECKS_PER_TIMEOUT = 6;

  private final Proxies proxies;
  private final Duration timeout;
  private final SdkHttpClient delegate;

  /** The JDK reuses a connection only with the same factory. */
  private final Supplier<AbortableTlsSockets> tlsSockets =
      Suppliers.memoize(AbortableTlsSockets::new);

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          new ThreadFactoryBuilder().setNameFormat("s3-timeout").setDaemon(true).build());

  /**
   * Creates a client.
   *
   * @param timeout how long a request may make no progress
   */
  S3HttpClient(Map<String, String> environment, Duration timeout) {
    this.proxies = new Proxies(environment);
    this.timeout = timeout;
    delegate = UrlConnectionHttpClient.create(uri -> FunctionalUtils.invokeSafely(() -> open(uri)));
  }

  private HttpURLConnection open(URI uri) throws IOException {
    HttpURLConnection connection = proxies.open(uri);
    connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
    connection.setReadTimeout(Math.toIntExact(timeout.toMillis()));
    if (connection instanceof HttpsURLConnection tls) {
      tls.setSSLSocketFactory(tlsSockets.get());
    }
    return connection;
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    return request
        .contentStreamProvider()
        .<ExecutableHttpRequest>map(body -> new Upload(request.httpRequest(), body))
        .orElseGet(() -> delegate.prepareRequest(request));
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }

  /** Aborts a request whose body is no longer consumed. A total deadline would fail slow links. */
  private final class Upload implements ExecutableHttpRequest {

    private final AtomicInteger idleChecks = new AtomicInteger();
    private final ExecutableHttpRequest request;

    Upload(SdkHttpRequest head, ContentStreamProvider body) {
      request =
          delegate.prepareRequest(
              HttpExecuteRequest.builder()
                  .request(head)
                  .contentStreamProvider(() -> monitored(body.newStream()))
                  .build());
    }

    private InputStream monitored(InputStream body) {
      return new FilterInputStream(body) {
        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          idleChecks.set(0);
          return super.read(buffer, offset, length);
        }
      };
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
      long period = timeout.toNanos() / CHECKS_PER_TIMEOUT;
      Future<?> checks =
          timer.scheduleWithFixedDelay(this::check, period, period, TimeUnit.NANOSECONDS);
      try {
        return request.call();
      } catch (IOException | RuntimeException e) {
        if (idleChecks.get() > CHECKS_PER_TIMEOUT) {
          throw new IOException("the upload made no progress for " + timeout.toSeconds() + " s", e);
        }
        throw e;
      } finally {
        checks.cancel(false);
      }
    }

    private void check() {
      if (idleChecks.incrementAndGet() > CHECKS_PER_TIMEOUT) {
        try {
          abort();
        } catch (RuntimeException e) {
          // A task that throws is not repeated, and the upload would then hang.
          LoggerFactory.getLogger(S3HttpClient.class)
              .warn("Cannot abort a stalled upload; retrying", e);
        }
      }
    }

    @Override
    public void abort() {
      request.abort();
    }
  }

  /**
   * Creates the HTTP client of every SDK client, including those that fetch a role's credentials.
   */
  public static final class Service implements SdkHttpService, SdkHttpClient.Builder<Service> {

    @Override
    public Service createHttpClientBuilder() {
      return this;
    }

    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return new S3HttpClient(System.getenv(), Duration.ofSeconds(30));
    }
  }
}
