package org.tallyring.aggregator.web.ingest;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.aggregator.fake.FakeRequest;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.name.EventIdRules;

/** Tests the conversion of CloudEvents, Segment calls and objects with mapped fields. */
class ForeignEventsTest {

  /** 2026-12-01T14:41:36Z. */
  private static final long TIME = 1_796_136_096_000L;

  private static SentEvents sent(String query, byte[] body, String... headers) {
    RestRequest request = FakeRequest.post(query.replaceFirst("^\\?", ""), body, headers);
    Parameters parameters = new Parameters(request, ForeignEvents.PARAMETERS);
    ForeignEvents mapping =
        new ForeignEvents(
            parameters, new MappedMetrics(NamespaceDefinition.getDefaultInstance(), null));
    EventsBody parsed = EventsBody.of(request, EventsBody.decompress(request));
    return ForeignEvents.isForeign(parameters, parsed)
        ? mapping.read(parsed, /* allSegment= */ false)
        : EventsDocument.read(parsed, null, null);
  }

  private static SentEvents sent(String query, String body, String... headers) {
    return sent(query, body.getBytes(StandardCharsets.UTF_8), headers);
  }

  private static List<Increment> increments(SentEvents sent) {

    for (com.google.rpc.Status error : sent.malformed().values()) {
      throw Errors.fromProto(error);
    }
    return sent.increments();
  }

  private static byte[] gzipped(String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return bytes.toByteArray();
  }

  @Test
  void aMappingJoinsKeysAndComparesNumbers() {
    String body = "[{'a':'Ada','t':'Home','ms':30000},{'a':'Bob','t':'Home','ms':900.125}]";

    assertThat(increments(sent("?metric=m&key=a&key=t&where=ms%3E=30000", body.replace('\'', '"'))))
        .extracting(increment -> increment.getKey().toStringUtf8())
        .containsExactly("Ada|Home");
  }

  @Test
  void aCloudEventCountsItsSubject() {
    String event =
        """
        {"specversion":"1.0","id":"A234","source":"/shop","type":"product.viewed",
         "subject":"oak-desk","time":"2026-12-01T14:41:36Z","data":{"quantity":3}}\
        """;
    Increment once = increments(sent("", event)).get(0);
    assertThat(once.getKey().toStringUtf8()).isEqualTo("oak-desk");
    assertThat(once.getMetric()).isEqualTo("product_viewed");
    assertThat(once.getEventTimeMillis()).isEqualTo(TIME);
    assertThat(once.getEventId().toByteArray()).isEqualTo(EventIdRules.within("/shop", "A234"));
    assertThat(increments(sent("?metric=views&delta=data.quantity", "[" + event + "]")).get(0))
        .isEqualTo(
            once.toBuilder()
                .clearMetric()
                .setDelta(0)
                .putAmounts("views", Decimals.amount(BigDecimal.valueOf(3)))
                .build());
  }

  @Test
  void aCloudEventWithoutAnIdGetsNoEventId() {
    String event =
        "{\"specversion\":\"1.0\",\"source\":\"/shop\",\"type\":\"clicks\",\"subject\":\"a\"}";
    assertThat(increments(sent("", event)).get(0).getEventId().isEmpty()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "delta=n, BAD_DELTA",
    "delta=-1, BAD_DELTA",
    "time=n, BAD_EVENT_TIME",
    "event_id=n, BAD_EVENT_ID",
    "key=n, BAD_KEY"
  })
  void rejectsAnEventThatLacksANamedField(String mapping, String reason) {
    for (String kind : List.of("'key':'a'", "'specversion':'1.0','subject':'a'")) {
      for (String field : List.of("", ",'n':null", ",'n':''")) {
        String body = ("{" + kind + field + "}").replace('\'', '"');

        assertThatThrownBy(() -> increments(sent("?metric=m&" + mapping, body)))
            .as(body)
            .extracting(error -> Errors.reasonOf(error).name())
            .isEqualTo("ERROR_REASON_" + reason);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"delta", "time", "event_id"})
  void aMappingDropsAFieldOfAPlainEventOnlyOnRequest(String field) {
    String event = "{\"key\":\"a\",\"%s\":%d}".formatted(field, TIME);
    String remedy = field + "=" + field;

    assertThatThrownBy(() -> increments(sent("?metric=m", event)))
        .hasMessageContainingAll("the parameter " + field, "key=key");
    assertThat(increments(sent("?metric=m&key=key", event)))
        .isEqualTo(increments(sent("?metric=m", "{\"key\":\"a\"}")))
        .isNotEqualTo(increments(sent("?metric=m&" + remedy, event)));
  }

  @Test
  void theTimeOfAFormatIsOptionalUnlessItIsNamed() {
    String event = "{'type':'track','messageId':'1','event':'m','properties':{'product_id':'a'}%s}";
    String events =
        Stream.of("", ",'timestamp':null", ",'timestamp':''", ",'timestamp':" + TIME)
            .map(time -> event.formatted(time).replace('\'', '"'))
            .collect(Collectors.joining("\n"));

    assertThat(increments(sent("", events)))
        .extracting(Increment::hasEventTimeMillis)
        .containsExactly(false, false, false, true);
    assertThat(sent("?time=timestamp", events).malformed()).containsOnlyKeys(0, 1, 2);
    assertThat(increments(sent("?default=timestamp=" + TIME, events)))
        .extracting(Increment::getEventTimeMillis)
        .containsOnly(TIME);
  }

  @Test
  void rejectsAnUnsetTime() {
    String event = "{\"key\":\"a\",\"at\":\"0001-01-01T00:00:00Z\"}";

    assertThatThrownBy(() -> increments(sent("?metric=m&time=at", event)))
        .hasMessageContaining("the value of an unset time");
  }

  @ParameterizedTest
  @CsvSource({"epoch_ms, 0", "epoch_ms, 0.0", "epoch_s, -1", "epoch_s, -2208988800", "excel, 0"})
  void rejectsANumberThatStandsForAnUnsetTime(String format, String number) {
    String event = "{\"key\":\"a\",\"at\":" + number + "}";

    assertThatThrownBy(() -> increments(sent("?metric=m&time=at&time_format=" + format, event)))
        .hasMessageContaining("the value of an unset time");
  }

  @Test
  void theStartOf1970CountsAsADateAndInAChangeEvent() {
    String event = "{\"key\":\"a\",\"at\":\"1970-01-01T00:00:00Z\"}";
    String change = "{\"op\":\"c\",\"source\":{\"lsn\":1},\"after\":{\"key\":\"a\",\"at\":0}}";

    assertThat(increments(sent("?metric=m&time=at", event))).hasSize(1);
    assertThat(increments(sent("?metric=m&time=at&time_format=epoch_ms&changes=debezium", change)))
        .hasSize(1);
  }

  @Test
  void countsOnlyTheSnapshotThatIsNamed() {
    String query = "?metric=m&changes=debezium";
    String row = "{\"op\":\"r\",\"source\":{\"lsn\":%d},\"after\":{\"key\":\"a\"}}";

    String advice = requireNonNull(sent(query, row.formatted(1)).malformed().get(0)).getMessage();
    String named = query + "&" + advice.substring(advice.indexOf("first_snapshot="));

    assertThat(increments(sent(named, row.formatted(1)))).hasSize(1);
    assertThatThrownBy(() -> increments(sent(named, row.formatted(2))))
        .hasMessageContaining("a second snapshot");
    assertThat(sent(query + "&first_snapshot=any", row.formatted(2) + row.formatted(3)).malformed())
        .containsOnlyKeys(1);
  }

  @Test
  void aChangedRowWithoutItsTimeIsNeitherCountedNorRetracted() {
    String query = "?metric=m&changes=debezium&time=at";
    String untimed = "{'key':'a','at':null}";
    String insert = "{'op':'c','after':" + untimed + "}";
    String update = "{'op':'u','before':" + untimed + ",'after':{'key':'a','at':" + TIME + "}}";

    assertThat(sent(query, insert.replace('\'', '"')).malformed()).containsOnlyKeys(0);
    assertThat(increments(sent(query, update.replace('\'', '"'))))
        .extracting(Increment::getEventTimeMillis)
        .containsExactly(TIME);
  }

  @Test
  void aCloudEventMayHaveItsAttributesInHeaders() {
    Increment increment =
        increments(
                sent(
                    "?key=data.product",
                    "{\"product\":\"lamp\"}",
                    "ce-specversion",
                    "1.0",
                    "ce-id",
                    "7",
                    "ce-source",
                    "/shop",
                    "ce-type",
                    "clicks"))
            .get(0);
    assertThat(increment.getKey().toStringUtf8()).isEqualTo("lamp");
    assertThat(increment.getMetric()).isEqualTo("clicks");
    assertThat(increment.getEventId().toByteArray()).isEqualTo(EventIdRules.within("/shop", "7"));
  }

  private static Increment binaryMode(String query, String type, byte[] data, String subject) {
    return increments(
            sent(
                query,
                data,
                "content-type",
                type,
                "ce-specversion",
                "1.0",
                "ce-type",
                "clicks",
                "ce-subject",
                subject))
        .get(0);
  }

  @Test
  void aCloudEventInBinaryModeMayHaveAnyData() {
    byte[] text = "oak desk".getBytes(StandardCharsets.UTF_8);

    assertThat(
            binaryMode("", "image/png", new byte[] {-119, 'P', 0}, "lamp").getKey().toStringUtf8())
        .isEqualTo("lamp");
    assertThat(binaryMode("?key=data", "text/plain", text, "lamp").getKey().toStringUtf8())
        .isEqualTo("oak desk");
    assertThatThrownBy(() -> binaryMode("", "application/json", text, "lamp"))
        .hasMessageContaining("not JSON");
  }

  @Test
  void cloudEventHeadersAreUnquotedBeforeTheyArePercentDecoded() {
    Map.of(
            "\"a \\\"b\\\"%20c\"",
            "a \"b\" c", "%22a%22", "\"a\"", "\"a\" or \"b\"", "\"a\" or \"b\"", "\"", "\"")
        .forEach((header, key) ->
            assertThat(binaryMode("", "text/plain", new byte[0], header).getKey().toStringUtf8())
                .isEqualTo(key));
  }

  @Test
  void countsSegmentTrackCallsAndIgnoresOthers() {
    SentEvents sent =
        sent(
            "",
            """
            {"batch":[
              {"type":"identify","messageId":"m-1","userId":"u"},
              {"type":"track","messageId":"ajs-next-1700000000000-f4ca124298","userId":"u",
               "event":"Product Clicked","timestamp":"2026-12-01T14:41:36.000Z",
               "properties":{"product_id":507,"price":19}}],
             "sentAt":"2026-12-01T14:41:37Z"}\
            """);
    assertThat(sent.ignored()).isEqualTo(1);
    assertThat(sent.indexes()).containsExactly(1);
    Increment increment = increments(sent).get(0);
    assertThat(increment.getKey().toStringUtf8()).isEqualTo("507");
    assertThat(increment.getMetric()).isEqualTo("product_clicked");
    assertThat(increment.getUser().toStringUtf8()).isEqualTo("u");
    assertThat(increment.getEventTimeMillis()).isEqualTo(TIME);
    assertThat(HexFormat.of().formatHex(increment.getEventId().toByteArray())).hasSize(32);
  }

  @Test
  void mapsTheFieldsOfArbitraryObjectsByQueryParameters() {
    SentEvents sent =
        sent(
            "?key=line.sku&metric=sold&delta=line.qty&time=at",
            """
            {"line":{"sku":"lamp","qty":"2"},"at":"2026-12-01 14:41:36 UTC","shop":1}
            {"line":{"sku":"desk","qty":3.0},"at":"2026-12-01T15:41:36+0100","shop":1}
            """);
    assertThat(increments(sent))
        .extracting(each -> each.getKey().toStringUtf8() + " " + each.getAmountsOrThrow("sold"))
        .containsExactly(
            "lamp " + Decimals.amount(BigDecimal.valueOf(2)),
            "desk " + Decimals.amount(BigDecimal.valueOf(3)));
    assertThat(increments(sent)).extracting(Increment::getEventTimeMillis).containsOnly(TIME);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1796136096",
        "1796136096.0",
        "\"1796136096.000000\"",
        "1796136096000",
        "\"1796136096000\"",
        "1796136096000.25",
        "1796136096000000",
        "1796136096000000000",
      })
  void infersTheUnitOfATimestampFromItsMagnitude(String time) {
    String body = "{\"id\":\"lamp\",\"created\":" + time + "}";

    assertThat(increments(sent("?key=id&metric=sold&time=created", body)))
        .extracting(Increment::getEventTimeMillis)
        .containsExactly(TIME);
  }

  @Test
  void eachElementOfAnArrayIsAnIncrementOfItsObject() {
    SentEvents sent =
        sent(
            "?key=order.items.sku&metric=sold&label=country&where=paid%3Dtrue",
            """
            {"paid":false,"order":{"items":[{"sku":1}]}}
            {"paid":true,"country":"DE","order":{"items":[{"sku":2},{"sku":3}]}}
            """);
    assertThat(sent.ignored()).isEqualTo(1);
    assertThat(sent.indexes()).containsExactly(1, 1);
    assertThat(increments(sent))
        .extracting(each -> each.getKey().toStringUtf8() + each.getLabelsMap())
        .containsExactly("2{country=DE}", "3{country=DE}");
  }

  @Test
  void aMappedEventKeepsItsQuota() {
    Increment increment =
        increments(
                sent(
                    "?key=customer&metric=calls",
                    "{\"customer\":\"acme\",\"maximum\":10,\"per\":\"month\"}"))
            .get(0);
    assertThat(increment)
        .isEqualTo(
            increments(
                    sent(
                        "",
                        "{\"key\":\"acme\",\"metric\":\"calls\",\"maximum\":10,\"per\":\"month\"}"))
                .get(0));
    assertThat(increment.hasLimited()).isTrue();
  }

  @Test
  void readsGzippedNdjsonAndRejectsInvalidEncodings() throws IOException {
    byte[] body =
        gzipped("{\"key\":\"a\",\"metric\":\"clicks\"}\n{\"key\":\"b\",\"metric\":\"clicks\"}\n");
    assertThat(increments(sent("", body, "content-encoding", "gzip"))).hasSize(2);
    assertThatThrownBy(() -> sent("", body, "content-encoding", "br"))
        .hasMessageContaining("content-encoding: br (expected: gzip or none)");
    assertThatThrownBy(() -> sent("", "{}", "content-encoding", "gzip"))
        .hasMessageContaining("invalid or truncated gzip data");
  }

  @Test
  void appliesTheBodyLimitAfterDecompression() throws IOException {
    byte[] bomb = gzipped(" ".repeat(2 * RequestBody.MAX_BYTES));
    assertThatThrownBy(() -> sent("", bomb, "content-encoding", "gzip"))
        .hasMessage("RESOURCE_EXHAUSTED: request: too large (expected: at most 8 MiB)");
  }

  @Test
  void treatsNullAndEmptyFieldsAsAbsent() {
    Increment increment =
        increments(
                sent(
                    "",
                    """
                    {"key":"a","metric":"clicks","user":null,"delta":null,"time":null,"event_id":""}\
                    """))
            .get(0);
    assertThat(increment)
        .isEqualTo(Increment.newBuilder().setKey(increment.getKey()).setMetric("clicks").build());
  }
}
