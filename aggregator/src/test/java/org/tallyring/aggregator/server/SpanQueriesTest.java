package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Align;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/**
 * Tests span queries for periods of which one range retains only day buckets. The time is
 * 2026-01-15T10:30Z; that range retains minutes for a day, and hours since January 10.
 */
final class SpanQueriesTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CLICKS = "/v1/namespaces/default/metrics/clicks";
  private static final String DAY_IN_LOS_ANGELES = "last=24h&at=2026-01-06T00:00:00-08:00";

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws Exception {
    running = new RunningAggregator();
    running.shards.keep(
        2,
        KeptBuckets.EVERYTHING
            .butOf(WindowLevel.MINUTE, millis("2026-01-14T10:00:00Z"))
            .butOf(WindowLevel.HOUR, millis("2026-01-10T00:00:00Z")));
    count(WindowLevel.DAY, "2026-01-05T00:00:00Z", "a", 3);
    count(WindowLevel.DAY, "2026-01-06T00:00:00Z", "a", 4);
    count(WindowLevel.DAY, "2026-01-06T00:00:00Z", "b", 9);
    count(WindowLevel.HOUR, "2026-01-15T09:00:00Z", "a", 5);
    count(WindowLevel.HOUR, "2026-01-14T10:00:00Z", "a", 1);
    count(WindowLevel.HOUR, "2026-01-14T10:00:00Z", "b", 2);
    count(WindowLevel.MINUTE, "2026-01-15T09:30:00Z", "a", 5);
  }

  private static void count(WindowLevel level, String start, String key, long count) {
    running.shards.count(FakeShards.window(level, millis(start)), key, count);
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/top-k?", "/top-k?where=clicks%3E=1&", "/ranks/a?", "/ranking?"})
  void rejectsASpanThatIsNotAlignedWithTheRetainedBuckets(String target) throws Exception {
    HttpResponse<String> response = running.get(CLICKS + target + DAY_IN_LOS_ANGELES);

    assertThat(response.statusCode()).isEqualTo(404);
    JsonNode error = JSON.readTree(response.body());
    assertThat(error.path("reason").textValue()).isEqualTo("WINDOW_NOT_RETAINED");
    assertThat(error.path("message").textValue())
        .isEqualTo(
            "last: PT24H until 2026-01-06T08:00:00Z (expected: whole UTC days, because finer buckets of that time have expired; nearest: last=1d at=2026-01-06T00:00:00Z,"
                + " last=1d at=2026-01-07T00:00:00Z, align=around for 2026-01-05T00:00:00Z to"
                + " 2026-01-07T00:00:00Z)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/top-k?", "/ranks/a?"})
  void alignAroundWidensTheSpanAndReportsIt(String target) throws Exception {
    JsonNode result = json(CLICKS + target + DAY_IN_LOS_ANGELES + "&align=around");

    assertThat(result.path("start").textValue()).isEqualTo("2026-01-05T00:00:00Z");
    assertThat(result.path("end").textValue()).isEqualTo("2026-01-07T00:00:00Z");
    assertThat(result.path("bucket").textValue()).isEqualTo("day");
    assertThat(result.path("wider").booleanValue()).isTrue();
    assertThat(json(CLICKS + target + "last=24h&at=2026-01-06T00:00:00Z").has("wider")).isFalse();
  }

  @Test
  void everyPageReportsAWidenedSpan() {
    ListRankingRequest.Builder request =
        ListRankingRequest.newBuilder()
            .setPageSize(1)
            .setWindow(
                last(Duration.ofDays(1))
                    .setTime(ProtoTimes.timestamp(millis("2026-01-06T08:00:00Z")))
                    .setAlign(Align.ALIGN_AROUND));
    ListRankingResponse first = rankings().listRanking(request.build());
    ListRankingResponse second =
        rankings().listRanking(request.setPageToken(first.getNextPageToken()).build());

    assertThat(first.getRows(0).getCount()).isEqualTo(9);
    assertThat(second.getRows(0).getCount()).isEqualTo(7);
    assertThat(first.getLabel().getWider()).isTrue();
    assertThat(second.getLabel().getWider()).isTrue();
  }

  @Test
  void aRangeThatIsMissingOnlyFromTheEarlierPeriodMakesTheResultIncomplete() throws Exception {
    String day = CLICKS + "/top-k?start=2026-01-03&end=2026-01-04";
    running.shards.firstRangeMissingUntilMillis = millis("2026-01-03T00:00:00Z");
    try {
      assertThat(running.get(day).statusCode()).isEqualTo(200);
      assertThat(running.get(day + "&compare=period").body()).contains("\"INCOMPLETE\"");
    } finally {
      running.shards.firstRangeMissingUntilMillis = Long.MIN_VALUE;
    }
  }

  @Test
  void comparesRanksAtAResolutionRetainedForBothPeriods() {
    GetRankResponse alone = rank(last(Duration.ofDays(1)), false);
    assertThat(alone.getLabel().getBucket()).isEqualTo(Window.WINDOW_MINUTE);

    GetRankResponse compared = rank(last(Duration.ofDays(1)), true);
    assertThat(compared.getLabel().getBucket()).isEqualTo(Window.WINDOW_HOUR);
    assertThat(compared.getRank()).isEqualTo(1);
    assertThat(compared.getCount()).isEqualTo(5);
    assertThat(compared.getPreviousRank()).isEqualTo(2);
  }

  @Test
  void omitsThePreviousRankIfItsBucketsHaveExpired() throws Exception {
    GetRankResponse rank =
        rank(
            last(Duration.ofDays(1)).setTime(ProtoTimes.timestamp(millis("2026-01-15T10:15:00Z"))),
            true);
    assertThat(rank.getRank()).isEqualTo(1);
    assertThat(rank.getCount()).isEqualTo(5);
    assertThat(rank.hasPreviousRank()).isFalse();

    JsonNode firstHour =
        json(CLICKS + "/ranks/a?window=hour&at=2026-01-10T00:00:00Z&compare=previous");
    assertThat(firstHour.path("previous_rank").isNull()).isTrue();
    JsonNode firstMonth =
        json(CLICKS + "/ranks/a?window=month&at=0001-01-01T00:00:00Z&compare=previous");
    assertThat(firstMonth.path("previous_rank").intValue()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "/top-k?window=day&at=",
    "/top-k?last=1h&at=",
    "/counts/a?last=1h&at=",
    "/ranks/a?window=month&compare=previous&at=",
    "/ranking?last=1h&at=",
    "/series/a?step=month&last=48h&end=",
    "/series/a?step=hour&start=",
    "/series/a?step=bucket&start=2012-07-04T07:00:00Z&end=",
  })
  void rejectsAnOutOfRangeTimeAndStatesTheValidRange(String target) throws Exception {
    String name = target.substring(target.lastIndexOf('&') + 1).replaceAll(".*[?]|=", "");
    for (String time :
        new String[] {
          "+999999999-01-01T00:00:00Z",
          "-999999999-01-01T00:00:00Z",
          "+292278994-08-17T07:12:55.807Z",
          "-292275055-05-16T16:47:04.192Z",
          "+10000-01-01T00:00:00Z",
          "0000-12-31T23:59:59.999Z",
        }) {
      HttpResponse<String> response = running.get(CLICKS + target + time.replace("+", "%2B"));
      assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
      JsonNode error = JSON.readTree(response.body());
      assertThat(error.path("reason").textValue()).isEqualTo("BAD_WINDOW");
      assertThat(error.path("message").textValue())
          .startsWith(name + ": " + time + " (expected: ")
          .contains("a time in the years 1 to 9999, such as ");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "last=1h&align=left | BAD_PARAMETER | align: left (expected: around)",
        "window=day&align=around | BAD_WINDOW | align: around (expected: only together with last or start)",
      })
  void rejectsAnUnknownAlignValueAndAlignWithoutASpan(String query, String reason, String message)
      throws Exception {
    JsonNode error = JSON.readTree(running.get(CLICKS + "/top-k?" + query).body());
    assertThat(error.path("reason").textValue()).isEqualTo(reason);
    assertThat(error.path("message").textValue()).isEqualTo(message);
  }

  @Test
  void grpcMetadataReportsAWidenedSpan() {
    GetTopKRequest.Builder request =
        GetTopKRequest.newBuilder()
            .setWindow(last(Duration.ofHours(36)).setSealed(true).setAlign(Align.ALIGN_AROUND));
    assertThat(rankings().getTopK(request.build()).getLabel().getWider()).isFalse();
    request.setWindow(last(Duration.ofHours(200)).setSealed(true).setAlign(Align.ALIGN_AROUND));
    assertThat(rankings().getTopK(request.build()).getLabel().getWider()).isTrue();
  }

  private static GetRankResponse rank(WindowSelector.Builder window, boolean compare) {
    return rankings()
        .getRank(
            GetRankRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .setWindow(window)
                .setComparePrevious(compare)
                .build());
  }

  private static WindowSelector.Builder last(Duration length) {
    return WindowSelector.newBuilder().setLast(ProtoTimes.duration(length));
  }

  private static TopKServiceGrpc.TopKServiceBlockingStub rankings() {
    return TopKServiceGrpc.newBlockingStub(running.channel);
  }

  private static JsonNode json(String target) throws Exception {
    HttpResponse<String> response = running.get(target);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JSON.readTree(response.body());
  }

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }
}
