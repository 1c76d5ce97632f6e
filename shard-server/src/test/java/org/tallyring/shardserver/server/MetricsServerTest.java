package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.shardserver.shard.ShardHealth;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** Tests the HTTP endpoints for metrics and probes. */
final class MetricsServerTest {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private volatile ShardHealth health = ShardHealth.SERVING;
  private volatile boolean ready = true;

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private MetricsServer server;

  @BeforeEach
  void start() throws IOException {
    server =
        MetricsServer.start(
            "127.0.0.1", 0, registry, () -> health, () -> ready, ServerSecurity.NONE);
  }

  private HttpResponse<String> send(String method, String path)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .method(method, BodyPublishers.noBody())
            .build(),
        BodyHandlers.ofString());
  }

  @Test
  void servesTheRegistryInPrometheusTextFormat() throws Exception {
    Counter.builder("tallyring.increments").tag("shard", "shard-1").register(registry).increment(3);
    HttpResponse<String> response = send("GET", "/metrics");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.headers().firstValue("Content-Type"))
        .hasValue("text/plain; version=0.0.4; charset=utf-8");
    assertThat(response.body()).contains("\ntallyring_increments_total{shard=\"shard-1\"} 3.0\n");
  }

  @ParameterizedTest
  @CsvSource({"metrics:*, 200", "read:*, 200", "read:shop, 403", "write:*, 403"})
  void aScrapeNeedsTheRoleMetrics(String role, int status, @TempDir Path directory)
      throws Exception {
    Path callers = directory.resolve("callers");
    String token = new CallerFile(callers).add("scraper", Grant.parse("", role), null);
    ServerSecurity security =
        new ServerSecurity(
            null,
            Authenticator.of(new AuthSettings(callers, null), InstantSource.system(), "peer"),
            Credentials.of(null, ShownToken.of("peer")),
            null);

    try (MetricsServer secured =
        MetricsServer.start("127.0.0.1", 0, registry, () -> health, () -> ready, security)) {
      HttpRequest scrape =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + secured.port() + "/metrics"))
              .header("Authorization", "Bearer " + token)
              .build();

      assertThat(http.send(scrape, BodyHandlers.discarding()).statusCode()).isEqualTo(status);
    }
  }

  @Test
  void healthFollowsTheShard() throws Exception {
    assertThat(send("GET", "/healthz").statusCode()).isEqualTo(200);
    health = ShardHealth.NOT_SERVING;
    assertThat(send("GET", "/healthz").statusCode()).isEqualTo(503);
  }

  @Test
  void aShardWithoutItsShareIsHealthyAndNotReady() throws Exception {
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
    ready = false;
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(503);
    assertThat(send("GET", "/healthz").statusCode()).isEqualTo(200);
  }

  @Test
  void livezReturns200RegardlessOfHealth() throws Exception {
    health = ShardHealth.NOT_SERVING;
    ready = false;
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNDER_REPLICATED", "DISCONNECTED"})
  void healthzReturns200WithTheReasonWhenDegraded(ShardHealth degraded) throws Exception {
    health = degraded;
    HttpResponse<String> response = send("GET", "/healthz");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body()).startsWith("degraded: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/metrics/", "/metricsandmore", "/healthz/x"})
  void otherPathsAreNotFound(String path) throws Exception {
    assertThat(send("GET", path).statusCode()).isEqualTo(404);
  }

  @Test
  void rejectsMethodsOtherThanGet() throws Exception {
    HttpResponse<String> response = send("POST", "/metrics");

    assertThat(response.statusCode()).isEqualTo(405);
    assertThat(response.headers().firstValue("Allow")).hasValue("GET");
  }
}
