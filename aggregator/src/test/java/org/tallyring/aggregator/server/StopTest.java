package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.tallyring.rpc.overload.AdmissionControl;

final class StopTest {

  @Test
  void releasesItsPortOnClose() throws Exception {
    RunningAggregator running = new RunningAggregator();
    int port = running.aggregator.port();
    running.get("/healthz");

    running.aggregator.close();

    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      assertThat(socket.isBound()).isTrue();
    }
    running.close();
  }

  @Test
  void returns503UntilTheClusterIsFound() throws Exception {
    int unusedPort;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      unusedPort = socket.getLocalPort();
    }
    try (AggregatorServer aggregator =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                List.of("127.0.0.1:" + unusedPort),
                InstantSource.system(),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT)))) {
      assertThat(aggregator.complete()).isNotDone();
      assertThat(get(aggregator, "/healthz").statusCode()).isEqualTo(503);
      assertThat(get(aggregator, "/top-k?window=all").statusCode()).isEqualTo(503);
      assertThat(get(aggregator, "/top-k?window=all").body()).contains("\"reason\":\"NOT_READY\"");
      assertThat(get(aggregator, "/v1/cluster").statusCode()).isEqualTo(503);
    }
  }

  @Test
  void anOutageOfItsProcessFailsTheHealthChecksButNotLiveness() throws Exception {
    AtomicReference<Optional<String>> outage = new AtomicReference<>(Optional.empty());
    try (RunningAggregator cluster = new RunningAggregator();
        AggregatorServer aggregator =
            AggregatorServer.start(
                new AggregatorConfig(
                    "127.0.0.1",
                    0,
                    cluster.servers.addresses(),
                    cluster.clock,
                    new PrometheusMeterRegistry(PrometheusConfig.DEFAULT)),
                new AdmissionControl(),
                Optional::empty,
                () -> true,
                outage::get)) {
      aggregator.complete().join();
      assertThat(get(aggregator, "/healthz").statusCode()).isEqualTo(200);

      outage.set(Optional.of("cut off"));

      for (String path : List.of("/healthz", "/readyz")) {
        assertThat(get(aggregator, path))
            .returns(503, HttpResponse::statusCode)
            .returns("{\"status\":\"not_serving\",\"cause\":\"cut off\"}", HttpResponse::body);
      }
      assertThat(get(aggregator, "/livez").statusCode()).isEqualTo(200);
    }
  }

  private static HttpResponse<String> get(AggregatorServer server, String target)
      throws IOException, InterruptedException {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .build()
        .send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + target))
                .build(),
            HttpResponse.BodyHandlers.ofString());
  }
}
