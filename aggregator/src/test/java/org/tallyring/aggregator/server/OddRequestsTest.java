package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.Socket;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.topology.window.WindowLevel;

/** Edge cases: keys that are unsafe in paths, invalid UTF-8, oversized bodies and disconnects. */
final class OddRequestsTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CLICKS = "/v1/namespaces/default/metrics/clicks";
  private static final String EVENTS = "/v1/namespaces/default/events";

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".", "..", "/", "a/../b", "../a", "a/..", "a//b", "a/./b", "%2e%2e", "%2F", "a;b", "a?b#c",
        "a b+c", "a&key=b", "ü/..", "\\..\\"
      })
  void acceptsPathUnsafeKeysAsAQueryParameter(String key) throws Exception {
    long count = 1 + Math.abs(key.hashCode());
    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), key, count);
    String parameter = "?key=" + URLEncoder.encode(key, StandardCharsets.UTF_8);

    JsonNode counted = read("/counts" + parameter + "&window=all");
    assertThat(counted.path("id").textValue()).as("%s", counted).isEqualTo(key);
    assertThat(counted.path("count").longValue()).isEqualTo(count);
    JsonNode ranked = read("/ranks" + parameter);
    assertThat(ranked.path("id").textValue()).as("%s", ranked).isEqualTo(key);
    assertThat(ranked.path("count").longValue()).isEqualTo(count);
    JsonNode series = read("/series" + parameter + "&step=hour&last=2h");
    assertThat(series.path("id").textValue()).as("%s", series).isEqualTo(key);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "?key=%C0%AF         | BAD_KEY       | key: ",
        "?key=%E0%80%80      | BAD_KEY       | key: ",
        "?key=%ED%A0%80      | BAD_KEY       | key: ",
        "?key=%F4%90%80%80   | BAD_KEY       | key: ",
        "/%C0%AF             | BAD_KEY       | key: ",
        "/%ED%A0%80          | BAD_KEY       | key: ",
        "/a%F4%90%80%80      | BAD_KEY       | key: ",
        "?key=               | BAD_KEY       | key: 0 bytes",
        "?window=all         | BAD_KEY       | key: none (expected: a key, as the last path segment or as the parameter key)",
        "?key=a&window=all&window=day | BAD_PARAMETER | window: given more than once",
        "?key=a&window=%C0%AF | BAD_PARAMETER | window: no value (expected: a value in percent-encoded UTF-8)",
        "?key=a&kez=b        | BAD_PARAMETER | kez: unknown parameter",
      })
  void rejectsInvalidKeysAndParameters(String target, String reason, String message)
      throws Exception {
    HttpResponse<String> response = running.get(CLICKS + "/counts" + target);

    assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
    JsonNode error = JSON.readTree(response.body());
    assertThat(error.path("reason").textValue()).isEqualTo(reason);
    assertThat(error.path("message").textValue()).startsWith(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"C0 AF", "E0 80 80", "ED A0 BD ED B8 80", "F4 90 80 80", "FF"})
  void rejectsABodyThatIsNotUtf8(String key) throws Exception {
    String latin = "";
    for (String octet : key.split(" ")) {
      latin += (char) Integer.parseInt(octet, 16);
    }
    byte[] body =
        ("{\"key\":\"" + latin + "\",\"metric\":\"clicks\"}").getBytes(StandardCharsets.ISO_8859_1);
    int before = running.shards.recorded().size();

    HttpResponse<String> response =
        running.send(
            HttpRequest.newBuilder(running.uri(EVENTS))
                .POST(HttpRequest.BodyPublishers.ofByteArray(body)));

    assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
    assertThat(JSON.readTree(response.body()).path("reason").textValue())
        .isEqualTo("BAD_PARAMETER");
    assertThat(running.shards.recorded()).hasSize(before);
  }

  @Test
  void anOversizedRequestGets413WithoutRetryAfter() throws Exception {
    String text = "k".repeat(512);
    String event = "{\"key\":\"" + text + "\",\"user\":\"" + text + "\",\"metric\":\"clicks\"}";
    HttpResponse<String> response =
        running.post(EVENTS, "[" + (event + ",").repeat(4_999) + event + "]");

    assertThat(response.statusCode()).as(response.body()).isEqualTo(413);
    assertThat(response.headers().firstValue("retry-after")).isEmpty();
    assertThat(JSON.readTree(response.body()).path("reason").textValue())
        .isEqualTo("MESSAGE_TOO_LARGE");
  }

  @Test
  void logsAClientDisconnectOnlyAtDebugLevel() throws Exception {
    List<ILoggingEvent> logged = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> log =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            logged.add(event);
          }
        };
    Logger rootLogger = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    Logger aggregatorLogger = (Logger) LoggerFactory.getLogger("org.tallyring.aggregator");
    Level before = aggregatorLogger.getLevel();
    aggregatorLogger.setLevel(Level.DEBUG);
    log.start();
    rootLogger.addAppender(log);
    try {
      try (Socket socket = new Socket("127.0.0.1", running.aggregator.port())) {
        socket
            .getOutputStream()
            .write(
                ("POST "
                        + EVENTS
                        + " HTTP/1.1\r\nhost: localhost\r\ncontent-length: 99\r\n\r\n{\"key\":")
                    .getBytes(StandardCharsets.US_ASCII));
        socket.getOutputStream().flush();
      }
      await()
          .until(() ->
              logged.stream()
                  .anyMatch(
                      event -> event.getMessage().contains("disconnected before the response")));
    } finally {
      rootLogger.detachAppender(log);
      aggregatorLogger.setLevel(before);
    }
    assertThat(logged).noneMatch(event -> event.getLevel().isGreaterOrEqual(Level.INFO));
  }

  @ParameterizedTest
  @CsvSource({
    "AWS.ALB/healthcheck, 0000000000, 12",
    "tallyring.v1.TopKService/Unknown, 0000000000, 12",
    "livez, 0000000000, 12",
    "grpc.health.v1.Health/Check, 0000000000, 0",
    "grpc.health.v1.Health/Check, '', 3",
    "grpc.health.v1.Health/Check, 000000, 3",
    "grpc.health.v1.Health/Check, 000000000761, 3",
    "grpc.health.v1.Health/Check, 0000000002ffff, 3",
    "grpc.health.v1.Health/Check, 00000000000000000000, 3",
    "grpc.health.v1.Health/Check, 0100000000, 3",
    "grpc.health.v1.Health/Check, 00ffffffff, 8"
  })
  void everyGrpcRequestGetsAGrpcStatus(String method, String body, String status) {
    try (var client = new Http2Client(running.aggregator.port())) {
      Http2Client.Response response =
          client
              .post(
                  "/" + method,
                  HexFormat.of().parseHex(body),
                  Map.of("content-type", "application/grpc"))
              .join();

      assertThat(response.status()).isEqualTo(200);
      assertThat(response.fields().get("grpc-status")).isEqualTo(status);
    }
  }

  private static JsonNode read(String target) throws Exception {
    return JSON.readTree(running.get(CLICKS + target).body());
  }
}
