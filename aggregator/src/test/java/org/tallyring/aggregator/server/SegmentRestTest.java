package org.tallyring.aggregator.server;

import static com.google.common.base.Strings.nullToEmpty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.stub.StreamObserver;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;

/** The routes that Segment's SDKs call, on a secured aggregator. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SegmentRestTest {
  private static final String VALID = track("Clicks", "{\"product_id\":\"lamp\"}", "2026-01-15");

  private final List<String> counted = new CopyOnWriteArrayList<>();
  private final List<Instant> times = new CopyOnWriteArrayList<>();
  private SecuredAggregator secured;
  private String token;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    secured = new SecuredAggregator(directory);
    token = secured.token("sdk", "write:shop");
    secured.running.servers.stubs.on(CounterServiceGrpc.getRecordMethod(), this::respond);
  }

  @AfterAll
  void stop() {
    secured.close();
  }

  private void respond(RecordRequest request, StreamObserver<RecordResponse> call) {
    call.onNext(record(request));
    call.onCompleted();
  }

  /** Like a shard, rejects the invalid rows, and skips all others unless the request is partial. */
  private RecordResponse record(RecordRequest request) {
    List<ErrorReason> reasons = request.getIncrementsList().stream().map(this::violation).toList();
    long invalid =
        reasons.stream().filter(each -> each != ErrorReason.ERROR_REASON_UNSPECIFIED).count();
    RecordResponse.Builder response = RecordResponse.newBuilder().setRejected((int) invalid);
    for (int row = 0; row < reasons.size(); row++) {
      ErrorReason reason = reasons.get(row);
      response.addReasons(reason);
      if (reason != ErrorReason.ERROR_REASON_UNSPECIFIED) {
        response
            .addOutcomes(RowOutcome.ROW_OUTCOME_REJECTED)
            .addFailuresBuilder()
            .setRow(row)
            .setReason(reason)
            .setMessage("invalid");
      } else if (invalid == 0 || request.getPartial()) {
        counted.add(
            request.getNamespace() + " " + request.getIncrements(row).getKey().toStringUtf8());
        times.add(Instant.ofEpochMilli(request.getIncrements(row).getEventTimeMillis()));
        response.addOutcomes(RowOutcome.ROW_OUTCOME_APPLIED).setApplied(response.getApplied() + 1);
      } else {
        response.addOutcomes(RowOutcome.ROW_OUTCOME_LEFT_OUT);
      }
    }
    if (invalid > 0 && !request.getPartial()) {
      response.setError(
          Errors.toProto(
              Errors.invalid(response.getFailures(0).getReason(), "increments", "invalid")));
    }
    return response.build();
  }

  private ErrorReason violation(Increment increment) {
    if (!increment.getMetric().equals("clicks")) {
      return ErrorReason.ERROR_REASON_METRIC_NOT_FOUND;
    }
    return increment.getEventTimeMillis() > secured.running.clock.millis()
        ? ErrorReason.ERROR_REASON_BAD_EVENT_TIME
        : ErrorReason.ERROR_REASON_UNSPECIFIED;
  }

  private static String track(String event, String properties, String day) {
    return "{\"type\":\"track\",\"messageId\":\"m\",\"event\":\"%s\",\"properties\":%s,\"timestamp\":\"%sT10:00:00Z\"}"
        .formatted(event, properties, day);
  }

  /** An empty write key or empty credentials are not sent. */
  private HttpResponse<String> batch(String writeKey, String basic, String... calls)
      throws Exception {
    String body =
        (writeKey.isEmpty() ? "{" : "{\"writeKey\":\"" + writeKey + "\",")
            + "\"batch\":["
            + String.join(",", calls)
            + "]}";

    return basic.isEmpty()
        ? secured.running.post("/v1/batch", body)
        : secured.running.post("/v1/batch", body, "authorization", basic(basic));
  }

  private static String basic(String credentials) {
    return "Basic "
        + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
  }

  @BeforeEach
  void clear() {
    counted.clear();
    times.clear();
  }

  @Test
  void invalidEventsAreReportedAndMeteredWhileTheOthersCount() throws Exception {
    HttpResponse<String> response =
        batch(
            "shop:" + token,
            "",
            "{\"type\":\"identify\",\"messageId\":\"i\"}",
            track("Clicks", "{}", "2026-01-15"),
            VALID,
            track("Unknown Name", "{\"product_id\":\"desk\"}", "2026-01-15"),
            track("Clicks", "{\"product_id\":\"desk\"}", "2026-01-16"));

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.body())
        .startsWith("{\"applied\":1,\"duplicate\":0,\"ignored\":1,\"rejected\":3,");
    assertThat(new ObjectMapper().readTree(response.body()).path("rows"))
        .extracting(row -> row.path("index") + " " + row.path("reason").asText())
        .containsExactly("1 BAD_KEY", "3 METRIC_NOT_FOUND", "4 BAD_EVENT_TIME");
    assertThat(counted).containsExactly("shop lamp");

    assertThat(batch("shop:" + token, "", track("Clicks", "{}", "2026-01-15")).statusCode())
        .isEqualTo(400);
    assertThat(
            secured
                .running
                .send(secured.request(secured.token("scraper", "read:*"), "/metrics"))
                .body())
        .contains(
            "tallyring_segment_rejected_events_total{reason=\"BAD_KEY\"} 2.0",
            "tallyring_segment_rejected_events_total{reason=\"METRIC_NOT_FOUND\"} 1.0",
            "tallyring_segment_rejected_events_total{reason=\"BAD_EVENT_TIME\"} 1.0");
  }

  @Test
  void nativeEventsArePartialOnRequestAndOtherwiseAllInvalidOnesAreListed() throws Exception {
    String events =
        "[{'key':'','metric':'clicks'},{'key':'lamp','metric':'clicks'},{'key':'desk','metric':'typo'}]"
            .replace('\'', '"');
    String path = "/v1/namespaces/shop/events";

    HttpResponse<String> whole =
        secured.running.post(path, events, "authorization", "Bearer " + token);
    assertThat(whole.statusCode()).isEqualTo(400);
    assertThat(rows(whole))
        .containsExactly("0 rejected BAD_KEY", "1 left_out BAD_KEY", "2 rejected METRIC_NOT_FOUND");
    assertThat(counted).isEmpty();

    HttpResponse<String> partial =
        secured.running.post(path + "?partial=true", events, "authorization", "Bearer " + token);
    assertThat(partial.statusCode()).isEqualTo(200);
    assertThat(partial.body()).startsWith("{\"applied\":1,\"duplicate\":0,\"rejected\":2,");
    assertThat(rows(partial)).containsExactly("0 rejected BAD_KEY", "2 rejected METRIC_NOT_FOUND");
    assertThat(counted).containsExactly("shop lamp");
  }

  private static List<String> rows(HttpResponse<String> response) throws Exception {
    List<String> rows = new ArrayList<>();
    for (JsonNode row : new ObjectMapper().readTree(response.body()).path("rows")) {
      rows.add(
          row.path("index")
              + " "
              + row.path("outcome").asText()
              + " "
              + row.path("reason").asText());
    }
    return rows;
  }

  @Test
  void theWriteKeyIsInTheBodyOrInBasicCredentials() throws Exception {
    String key = "shop:" + token;

    assertThat(
            List.of(
                batch(key, "", VALID),
                batch("", key, VALID),
                batch("", key + ":", VALID),
                batch(key, key + ":", VALID),
                batch("shop", key, VALID)))
        .extracting(HttpResponse::statusCode)
        .containsOnly(200);
    assertThat(counted).hasSize(5).containsOnly("shop lamp");
  }

  @Test
  void aWrongWriteKeyCountsNothing() throws Exception {
    assertThat(
            List.of(
                batch("shop", "shop:", VALID),
                batch("shop:wrong", "", VALID),
                batch("other:" + token, "", VALID),
                batch("", "", VALID),
                batch(token + "A", "", VALID)))
        .allSatisfy(response -> assertThat(response.body()).doesNotContain(token))
        .extracting(HttpResponse::statusCode)
        .containsExactly(401, 401, 403, 400, 400);
    assertThat(counted).isEmpty();
    await().until(() -> secured.audit.stream().anyMatch(line -> line.contains("\"sdk\"")));
  }

  @Test
  void theNamespaceAloneIsEnoughOnAnUnsecuredServer() throws Exception {
    try (RunningAggregator open = new RunningAggregator()) {
      open.servers.stubs.on(CounterServiceGrpc.getRecordMethod(), this::respond);

      open.post("/v1/batch", "{\"writeKey\":\"shop\",\"batch\":[" + VALID + "]}");
      open.post("/v1/track", VALID, "authorization", basic("blog:"));
    }

    assertThat(counted).containsExactly("shop lamp", "blog lamp");
  }

  /**
   * The server's clock shows 2026-01-15T10:30:00Z, and the call's timestamp is at 10:00 of its day.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # The day of the call | the fields of its batch | its own fields | its counted time
          2026-01-12 | 'sentAt':'2026-01-12T10:30:00Z', | | 2026-01-15T10:00:00Z
          2026-01-12 | 'sentAt':'2026-01-12T10:29:43.5Z', | | 2026-01-15T10:00:00Z
          2026-01-16 | 'sentAt':'2026-01-16T12:10:00+0200', | | 2026-01-15T10:20:00Z
          2026-01-12 | | 'sentAt':'2026-01-12T10:30:00Z', | 2026-01-15T10:00:00Z
          2026-01-12 | 'sentAt':'2026-01-15T10:30:00Z', | 'sentAt':'2026-01-12T10:30:00Z', | 2026-01-12T10:00:00Z
          2026-01-12 | 'sentAt':'2026-01-15T10:29:31Z', | | 2026-01-12T10:00:00Z
          2026-01-12 | 'sentAt':'2026-01-15T10:30:29Z', | | 2026-01-12T10:00:00Z
          2026-01-12 | 'sentAt':'soon', | | 2026-01-12T10:00:00Z
          2026-01-12 | 'sentAt':null, | | 2026-01-12T10:00:00Z
          2026-01-12 | 'sentAt':'0001-01-01T00:00:00Z', | | 2026-01-12T10:00:00Z
          2026-01-12 | | 'sentAt':'2026-01-12T10:30:00Z','receivedAt':'2026-01-12T10:30:01Z', | 2026-01-12T10:00:00Z
          2026-01-15 | 'sentAt':'2026-01-15T10:00:00Z','context':{'library':{'name':'analytics-java'}}, | | 2026-01-15T10:00:00Z
          2026-01-16 | 'sentAt':'2026-01-16T10:30:00Z','context':{'library':{'name':'analytics-java'}}, | | 2026-01-15T10:00:00Z
          """)
  void sentAtCorrectsAWrongClock(
      String day, @Nullable String ofBatch, @Nullable String ofCall, Instant expected)
      throws Exception {
    String call = track("Clicks", "{'product_id':'lamp'}", day).substring(1);
    String body = "{%s'batch':[{%s%s]}".formatted(nullToEmpty(ofBatch), nullToEmpty(ofCall), call);

    secured.running.post(
        "/v1/batch", body.replace('\'', '"'), "authorization", basic("shop:" + token));

    assertThat(times).containsExactly(expected);
  }

  @Test
  void sentAtIsIgnoredUnderARequestIdAndOnTheRouteOfANamespace() throws Exception {
    String call = "{\"sentAt\":\"2026-01-15T10:10:00Z\"," + VALID.substring(1);
    String key = basic("shop:" + token);

    secured.running.post("/v1/t", call, "authorization", key);
    secured.running.post("/v1/t", call, "authorization", key, "idempotency-key", "a");
    secured.running.post("/v1/namespaces/shop/events", call, "authorization", key);

    assertThat(times)
        .map(Instant::toString)
        .containsExactly("2026-01-15T10:20:00Z", "2026-01-15T10:00:00Z", "2026-01-15T10:00:00Z");
  }

  @Test
  void aCallNeedsNoTypeAndNoMessageId() throws Exception {
    String fields =
        "\"userId\":\"ada\",\"event\":\"Clicks\",\"properties\":{\"product_id\":\"lamp\"}}";

    secured.running.post("/v1/track", "{\"writeKey\":\"shop:" + token + "\"," + fields);
    batch("shop:" + token, "", "{\"type\":\"track\"," + fields);

    assertThat(counted).containsExactly("shop lamp", "shop lamp");
  }
}
