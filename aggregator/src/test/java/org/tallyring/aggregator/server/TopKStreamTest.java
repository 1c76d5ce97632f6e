package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Iterator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

final class TopKStreamTest {

  private static final String TOP_K = "/v1/namespaces/default/metrics/clicks/top-k";
  private static final ObjectMapper JSON = new ObjectMapper();

  private RunningAggregator running;

  /** A received server-sent event. */
  private record Event(String name, String id, JsonNode data) {}

  /** A stream that is read event by event. */
  private static final class Events implements AutoCloseable {

    private final Stream<String> open;
    private final Iterator<String> lines;

    Events(HttpResponse<Stream<String>> response) {
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.headers().firstValue("content-type")).hasValue("text/event-stream");
      open = response.body();
      lines = open.iterator();
    }

    Event next() throws IOException {
      String name = "";
      String id = "";
      JsonNode data = JSON.missingNode();
      for (String line = lines.next(); !line.isEmpty(); line = lines.next()) {
        String value = line.substring(line.indexOf(": ") + 2);
        switch (line.substring(0, line.indexOf(':'))) {
          case "event" -> name = value;
          case "id" -> id = value;
          case "data" -> data = JSON.readTree(value);
          default -> throw new IOException("no field of an event: " + line);
        }
      }
      return new Event(name, id, data);
    }

    Event next(String name) throws IOException {
      Event event = next();
      while (!event.name().equals(name)) {
        event = next();
      }
      return event;
    }

    @Override
    public void close() {
      open.close();
    }
  }

  @BeforeEach
  void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
  }

  @AfterEach
  void stop() {
    running.close();
  }

  private Events listen(String query, String... headers) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(running.uri(TOP_K + "/stream" + query));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return new Events(
        HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofLines()));
  }

  private void count(String key, long delta) {
    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), key, delta);
  }

  @Test
  void streamsEachChangeAsATopKDocument() throws Exception {
    count("desk", 3);
    try (Events events = listen("?window=all")) {
      Event first = events.next();
      while (first.data().path("items").isEmpty()) {
        first = events.next("ranking");
      }
      assertThat(first.data()).isEqualTo(JSON.readTree(running.get(TOP_K + "?window=all").body()));

      count("lamp", 5);
      Event second = events.next("ranking");

      assertThat(second.id()).isNotEqualTo(first.id());
      assertThat(second.data().path("items").path(0).path("id").textValue()).isEqualTo("lamp");
      assertThat(second.data().path("items").path(0).path("count").longValue()).isEqualTo(5);
    }
  }

  @Test
  void sendsOnlyMetadataWhenTheClientHasTheRanking() throws Exception {
    Event known;
    try (Events events = listen("?window=all")) {
      known = events.next("ranking");
      Event unchanged = events.next();
      assertThat(unchanged.name()).isEqualTo("label");
      assertThat(unchanged.id()).isEqualTo(known.id());
      assertThat(unchanged.data().has("as_of")).isTrue();
      assertThat(unchanged.data().has("items")).isFalse();
    }
    try (Events again = listen("?window=all", "last-event-id", known.id())) {
      assertThat(again.next().name()).isEqualTo("label");
    }
    try (Events other = listen("?window=all", "last-event-id", "of another ranking")) {
      assertThat(other.next().name()).isEqualTo("ranking");
    }
  }

  @Test
  void rejectsWatchersOverTheLimitUntilOneDisconnects() throws Exception {
    HttpResponse<String> limited =
        running.send(
            HttpRequest.newBuilder(running.uri("/v1/namespaces/default/limits"))
                .PUT(HttpRequest.BodyPublishers.ofString("{\"max_watchers\":1}")));
    assertThat(limited.body()).endsWith(",\"max_watchers\":1,\"used\":{\"max_watchers\":2}}");

    try (Events events = listen("?window=all")) {
      events.next();
      HttpResponse<String> rejected = running.get(TOP_K + "/stream?window=all");
      assertThat(rejected.statusCode()).isEqualTo(429);
      assertThat(rejected.body()).contains("NAMESPACE_BUSY", "max_watchers: over 1 watchers");
      assertThat(rejected.headers().firstValue("retry-after")).hasValue("5");
      // The fake shards report two event watchers.
      assertThat(running.get("/v1/namespaces/default").body()).contains("{\"max_watchers\":3}");
    }
    await()
        .until(() -> running.get("/v1/namespaces/default").body().contains("{\"max_watchers\":2}"));
    listen("?window=all").close();
  }

  @Test
  @Tag(Tier.EXTENDED)
  void resendsTheRankingWhenRangesGoMissing() throws Exception {
    try (Events events = listen("?window=all&allow_partial=true")) {
      assertThat(events.next().data().path("ranges_included").intValue()).isEqualTo(4);

      running.shards.leave("shard-2");
      running.shards.notifyWatchers();

      assertThat(events.next("ranking").data().path("ranges_included").intValue()).isLessThan(4);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "clicks/top-k/stream?window=decade, 400, BAD_WINDOW",
    "clicks/top-k/stream?k=0&window=all, 400, BAD_K",
    "clicks/top-k/stream?windw=all, 400, BAD_PARAMETER",
    "sales/top-k/stream?window=all, 404, METRIC_NOT_FOUND",
  })
  void reportsAnInvalidQueryByHttpStatus(String route, int status, String reason) throws Exception {
    HttpResponse<String> rejected = running.get("/v1/namespaces/default/metrics/" + route);

    assertThat(rejected.statusCode()).as(rejected.body()).isEqualTo(status);
    assertThat(JSON.readTree(rejected.body()).path("reason").textValue()).isEqualTo(reason);
  }

  @Test
  void theNamespacesAreListedWithTheirMetrics() throws Exception {
    JsonNode listed = JSON.readTree(running.get("/v1/namespaces").body()).path("namespaces");

    assertThat(listed.path(0).path("name").textValue()).isEqualTo("default");
    assertThat(listed.path(0).path("metrics").path(0).toString())
        .isEqualTo("{\"name\":\"clicks\",\"strategy\":\"fixed_window\"}");
  }
}
