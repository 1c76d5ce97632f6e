package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Times that lack an offset, are missing, or were never set. */
@Tag(Tier.EXTENDED)
final class EventTimesIT {

  @RegisterExtension static final Processes processes = new Processes();

  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  private static Standalone cluster;

  @BeforeAll
  static void connect() {
    cluster = Standalone.shared(processes);
  }

  private static long count(Tenant shop, String query) {
    return shop.get("metrics/sold/counts/a?" + query).path("count").asLong();
  }

  @Test
  void aTimeWithoutAnOffsetNeedsAZoneInANamespaceThatHasOne() {
    Tenant shop =
        new Tenant(cluster).create("'metrics':['sold'],'time_zone':'America/Los_Angeles'");
    String event = "{'key':'a','metric':'sold','time':'2024-12-01T03:00:00%s'}";
    String cloudEvent =
        "{'specversion':'1.0','type':'sold','subject':'a','time':'2024-12-01T03:00:00'}";

    for (String local : List.of(event.formatted(""), cloudEvent)) {
      assertThat(shop.post("events", local).body().path("message").asText())
          .contains("has no offset", "Add time_zone=America/Los_Angeles");
      shop.post("events?time_zone=America/Los_Angeles", local);
    }
    shop.post("events?time_zone=UTC", event.formatted(""));
    shop.post("events?time_zone=America/Los_Angeles", event.formatted(" UTC"));
    shop.record(event.formatted("Z"));

    assertThat(count(shop, "window=day&at=2024-12-01")).isEqualTo(2);
    assertThat(count(shop, "window=day&at=2024-11-30")).isEqualTo(3);
  }

  @Test
  void aTimeWithoutAnOffsetIsUtcInOtherNamespaces() {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");

    shop.record("{'key':'a','metric':'sold','time':'2024-12-01 03:00'}");
    shop.post(
        "events?key=key&metric=sold&time=at&time_zone=Asia/Singapore",
        "{'key':'a','at':'2024-12-01 11:30:00 SGT'}");

    assertThat(count(shop, "window=hour&at=2024-12-01T03")).isEqualTo(2);
  }

  @Test
  void aMissingTimeCountsNowWithADefaultAndItsRetryIsADuplicate() {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    String mapping = "events?key=sku&metric=sold&time=paid_at&event_id=id";
    String events =
        "[{'sku':'a','id':1,'paid_at':null},{'sku':'a','id':2},{'sku':'a','id':3,'paid_at':''},"
            + "{'sku':'a','id':4,'paid_at':'2024-12-01T03:00:00Z'}]";

    assertThat(shop.post(mapping, events).body().path("message").asText())
        .contains("default=paid_at=now");
    assertThat(shop.post(mapping + "&default=paid_at=now", events).body())
        .hasToString("{\"applied\":4,\"duplicate\":0}");
    assertThat(shop.post(mapping + "&default=paid_at=now", events).body())
        .hasToString("{\"applied\":0,\"duplicate\":4}");
    assertThat(count(shop, "last=1h")).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(
      longs = {
        0,
        -1,
        -6_795_364_578_871L,
        -11_644_473_600_000L,
        -6_847_804_800_000L,
        -2_209_161_600_000L,
        -2_208_988_800_000L
      })
  void aNumberThatStandsForAnUnsetTimeIsRejectedUnlessItIsMeant(long millis) {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setNamespace(shop.name())
            .addIncrements(
                Increment.newBuilder().setKey(KEY).setMetric("sold").setEventTimeMillis(millis));

    assertRejected(
        ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
        () -> cluster.api().counters().record(request.build()));
    JsonNode error =
        shop.post("events", "{'key':'a','metric':'sold','time':" + millis + "}").body();
    assertThat(error.path("reason").asText()).isEqualTo("BAD_EVENT_TIME");

    cluster.api().counters().record(request.setAllowEarly1970(true).build());
    shop.record("{'key':'a','metric':'sold','time':'" + Instant.ofEpochMilli(millis) + "'}");
    assertThat(count(shop, "window=all")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -62_135_596_800L})
  void aQueryWithAnUnsetTimestampIsRejected(long seconds) {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    Timestamp unset = Timestamp.newBuilder().setSeconds(seconds).build();

    for (WindowSelector.Builder window :
        List.of(
            WindowSelector.newBuilder().setWindow(Window.WINDOW_MONTH).setTime(unset),
            WindowSelector.newBuilder().setEndTime(unset))) {
      GetTopKRequest top =
          GetTopKRequest.newBuilder()
              .setNamespace(shop.name())
              .setMetric("sold")
              .setWindow(window)
              .build();
      GetCountsRequest counts =
          GetCountsRequest.newBuilder()
              .setNamespace(shop.name())
              .setMetric("sold")
              .setWindow(window)
              .addKeys(KEY)
              .build();
      assertRejected(
          ErrorReason.ERROR_REASON_BAD_WINDOW, () -> cluster.api().rankings().getTopK(top));
      assertRejected(
          ErrorReason.ERROR_REASON_BAD_WINDOW, () -> cluster.api().counters().getCounts(counts));
    }
    GetSeriesRequest series =
        GetSeriesRequest.newBuilder()
            .setNamespace(shop.name())
            .setMetric("sold")
            .setKey(KEY)
            .setStep(Window.WINDOW_MONTH)
            .setEndTime(unset)
            .build();
    assertRejected(
        ErrorReason.ERROR_REASON_BAD_WINDOW, () -> cluster.api().counters().getSeries(series));
  }

  @Test
  void anEmptyStartMeansTheBeginning() {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    Timestamp epoch = Timestamp.getDefaultInstance();
    GetTopKRequest top =
        GetTopKRequest.newBuilder()
            .setNamespace(shop.name())
            .setMetric("sold")
            .setWindow(WindowSelector.newBuilder().setStartTime(epoch))
            .build();
    GetSeriesRequest series =
        GetSeriesRequest.newBuilder()
            .setNamespace(shop.name())
            .setMetric("sold")
            .setKey(KEY)
            .setStep(Window.WINDOW_MONTH)
            .setStartTime(epoch)
            .setEndTime(Timestamp.newBuilder().setSeconds(86_400))
            .build();

    assertThat(cluster.api().rankings().getTopK(top).getNotesList())
        .anyMatch(note -> note.contains("1970-01-01"));
    assertThat(cluster.api().counters().getSeries(series).getLabel().getWindow())
        .isEqualTo(Window.WINDOW_MONTH);
  }

  @Test
  void restAndTheClientsCanQueryTheStartOf1970(@TempDir Path directory) {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    shop.record("{'key':'a','metric':'sold','time':'1970-01-01T00:00:00Z'}");

    assertThat(count(shop, "start=0&end=1970-01-02")).isEqualTo(1);
    try (TallyringClient client = shop.client()) {
      WindowSelection day = WindowSelection.between(Instant.EPOCH, Instant.ofEpochSecond(86_400));
      assertThat(client.count("sold", List.of("a"), day).byKey()).containsEntry("a", 1L);
    }
    shop.run(
        "export --format csv --window day --start 1970-01-01 --end 1970-01-02 --to " + directory);
    assertThat(directory).isDirectoryRecursivelyContaining("glob:**1970-01-01**.csv");
  }

  private static void assertRejected(ErrorReason reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .hasMessageContaining("unset time")
        .satisfies(failure -> assertThat(Errors.reasonOf(failure)).isEqualTo(reason));
  }
}
