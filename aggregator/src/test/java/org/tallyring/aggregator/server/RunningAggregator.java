package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.MovableClock;
import org.tallyring.aggregator.fake.TcpShards;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.testkit.Waits;

/** An aggregator in front of fake shards, on loopback ports, with a test clock at 10:30 UTC. */
final class RunningAggregator implements AutoCloseable {

  final MovableClock clock = new MovableClock("2026-01-15T10:30:00Z");
  final FakeShards shards = new FakeShards(clock, 4, "shard-1", "shard-2");
  final AdmissionControl admission = new AdmissionControl();
  final TcpShards servers;
  final AggregatorServer aggregator;
  final ManagedChannel channel;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  RunningAggregator() throws IOException, InterruptedException {
    this(Set.of());
  }

  /** Allows the CORS origins in {@code sites}. */
  RunningAggregator(Set<String> sites) throws IOException, InterruptedException {
    this(sites, ServerSecurity.NONE);
  }

  RunningAggregator(Set<String> sites, ServerSecurity security)
      throws IOException, InterruptedException {
    servers = new TcpShards(shards, "shard-1", "shard-2");
    aggregator =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                servers.addresses(),
                clock,
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
                sites,
                security,
                ServerLimits.DEFAULT),
            admission,
            Optional::empty,
            () -> true,
            Optional::empty);
    aggregator.complete().orTimeout(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    channel =
        Grpc.newChannelBuilder(
                "127.0.0.1:" + aggregator.port(), InsecureChannelCredentials.create())
            .build();
  }

  HttpResponse<String> get(String target) throws IOException, InterruptedException {
    return send(HttpRequest.newBuilder(uri(target)));
  }

  HttpResponse<String> post(String target, String body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri(target)).POST(HttpRequest.BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return send(request);
  }

  HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
    return http.send(
        request.timeout(Duration.ofSeconds(20)).build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Opens a server-sent event stream; the result completes when the server ends it cleanly. */
  CompletableFuture<Long> stream(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    HttpResponse<Stream<String>> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofLines());
    assertThat(response.statusCode()).isEqualTo(200);
    return CompletableFuture.supplyAsync(response.body()::count, task -> new Thread(task).start());
  }

  URI uri(String target) {
    return URI.create("http://127.0.0.1:" + aggregator.port() + target);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    aggregator.close();
    servers.close();
  }
}
