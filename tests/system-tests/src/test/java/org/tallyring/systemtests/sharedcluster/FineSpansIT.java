package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Tests sub-minute spans and threshold rules on them, through REST, gRPC and the CLI. */
@Tag(Tier.EXTENDED)
final class FineSpansIT {

  /** Not "default", where current events would expire the data of 2012. */
  private static final String NAMESPACE = "fine-spans";

  private static final Instant NINE = Instant.parse("2012-07-04T09:00:00Z");

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void start() {
    cluster = Standalone.shared(processes);
    tally("namespace", "create", NAMESPACE);
  }

  private static Tally.Outcome tally(String command, String... arguments) {
    return cluster.tally().run(command, arguments).assertSuccess();
  }

  /** Runs a command in {@link #NAMESPACE}. */
  private static Tally.Outcome tallyInNamespace(String command, String... arguments) {
    return tally(
        command,
        Stream.concat(Stream.of(arguments), Stream.of("--namespace", NAMESPACE))
            .toArray(String[]::new));
  }

  /** Increments a key once at each offset from {@link #NINE}. */
  private static void record(String namespace, String metric, String key, long... millis) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(namespace);
    for (long each : millis) {
      request.addIncrements(
          Increment.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setMetric(metric)
              .setDelta(1)
              .setEventTimeMillis(NINE.toEpochMilli() + each));
    }
    assertThat(cluster.api().counters().record(request.build()).getApplied())
        .isEqualTo(millis.length);
  }

  private static JsonNode top(String metric, String last, Instant at) {
    return response("metric=" + metric + "&last=" + last + "&at=" + at);
  }

  private static JsonNode topAround(String metric, String last, Instant at) {
    return response("metric=" + metric + "&last=" + last + "&at=" + at + "&align=around");
  }

  private static JsonNode response(String query) {
    RestResponse response = cluster.api().get("/top-k?namespace=" + NAMESPACE + "&" + query);
    assertThat(response.status()).as(response.body().toString()).isEqualTo(200);
    return response.body();
  }

  @Test
  void slidingWindowSpansAreMillisecondExactInEveryApi() {
    tallyInNamespace(
        "metric", "create", "hits", "--strategy", "sliding_window", "--horizon", "30m");
    record(NAMESPACE, "hits", "a", 500, 501, 1_999, 2_000);
    Instant end = NINE.plusMillis(2_000);

    JsonNode ranking = top("hits", "1499ms", end);
    assertThat(ranking.path("bucket").textValue()).isEqualTo("1ms");
    assertThat(ranking.path("start").textValue()).isEqualTo("2012-07-04T09:00:00.501Z");
    assertThat(ranking.path("end").textValue()).isEqualTo("2012-07-04T09:00:02Z");
    assertThat(ranking.path("items").path(0).path("count").longValue()).isEqualTo(2);
    assertThat(top("hits", "1500ms", end).path("items").path(0).path("count").longValue())
        .isEqualTo(3);

    assertThat(
            tallyInNamespace(
                    "count",
                    "a",
                    "--metric",
                    "hits",
                    "--last",
                    "1500ms",
                    "--at",
                    "2012-07-04T09:00:02.001Z",
                    "--output",
                    "tsv")
                .lines())
        .containsExactly("a\t3");

    GetCountsResponse counts =
        cluster
            .api()
            .counters()
            .getCounts(
                GetCountsRequest.newBuilder()
                    .setNamespace(NAMESPACE)
                    .setMetric("hits")
                    .addKeys(ByteString.copyFromUtf8("a"))
                    .setWindow(
                        WindowSelector.newBuilder()
                            .setLast(ProtoTimes.duration(Duration.ofMillis(1)))
                            .setTime(ProtoTimes.timestamp(end.toEpochMilli())))
                    .build());
    assertThat(counts.getCounts(0).getCount()).isEqualTo(1);
    assertThat(counts.getLabel().getBucket()).isEqualTo(Window.WINDOW_BUCKET);
    assertThat(ProtoTimes.millis(counts.getLabel().getStartTime()))
        .isEqualTo(end.toEpochMilli() - 1);
  }

  @Test
  void aSwapFoldsTenSecondBucketsIntoMinutesButDoesNotSplitThem() {
    tallyInNamespace("metric", "create", "pings", "--strategy", "fixed_window", "--bucket", "10s");
    cluster.awaitDefinition(
        NAMESPACE,
        listed ->
            listed.getMetricsList().stream().anyMatch(each -> each.getName().equals("pings")));
    assertThat(tallyInNamespace("metric", "list", "--output", "tsv").stdout())
        .contains("pings\tfixed_window 10s\t");
    record(NAMESPACE, "pings", "a", 9_000, 10_000, 39_999, 40_000);
    Instant end = NINE.plusMillis(40_000);

    JsonNode fine = top("pings", "30s", end);
    assertThat(fine.path("bucket").textValue()).isEqualTo("10s");
    assertThat(fine.path("items").path(0).path("count").longValue()).isEqualTo(2);
    assertThat(
            tallyInNamespace(
                    "series",
                    "a",
                    "--metric",
                    "pings",
                    "--step",
                    "bucket",
                    "--start",
                    "2012-07-04T09:00:00",
                    "--end",
                    "2012-07-04T09:00:50",
                    "--output",
                    "tsv")
                .lines()
                .stream()
                .map(line -> line.split("\t")[1]))
        .containsExactly("1", "1", "0", "1", "1");

    tallyInNamespace("metric", "swap", "pings", "--strategy", "fixed_window", "--bucket", "1m");
    record(NAMESPACE, "pings", "a", 41_000);
    // A range adopts a new definition with the first batch admitted under it, or shortly afterwards
    // if there is none. Until then it has only coarser buckets.
    await().until(() -> topAround("pings", "1m", end).path("bucket").textValue().equals("minute"));
    assertThat(top("pings", "1m", end).path("items").path(0).path("count").longValue())
        .isEqualTo(5);

    tallyInNamespace(
        "metric",
        "swap",
        "pings",
        "--strategy",
        "fixed_window",
        "--bucket",
        "10s",
        "--discard-counts");
    AtomicLong millis = new AtomicLong(50_000);
    await()
        .until(() -> {
          record(NAMESPACE, "pings", "a", millis.addAndGet(10_000));
          return lastTenSeconds(millis.get()).path("bucket").textValue().equals("10s");
        });
    assertThat(lastTenSeconds(millis.get()).path("items").path(0).path("count").longValue())
        .isEqualTo(1);
    RestResponse expired =
        cluster.api().get("/top-k?namespace=" + NAMESPACE + "&metric=pings&last=30s&at=" + end);
    assertThat(expired.body().path("reason").textValue()).isEqualTo("WINDOW_NOT_RETAINED");
    // A poll above may have cached this hour without the last increment.
    await()
        .untilAsserted(() -> {
          JsonNode before = topAround("pings", "30s", end);
          assertThat(before.path("wider").booleanValue()).isTrue();
          assertThat(before.path("bucket").textValue()).isEqualTo("hour");
          assertThat(before.path("items").path(0).path("count").longValue())
              .isEqualTo(5 + (millis.get() - 50_000) / 10_000);
        });
  }

  private static JsonNode lastTenSeconds(long millis) {
    return topAround("pings", "10s", NINE.plusMillis(millis + 10_000));
  }

  @Test
  void aSpanRuleFiresOncePerCrossing() {
    tally("namespace", "create", "burst");
    tally(
        "metric",
        "create",
        "hits",
        "--namespace",
        "burst",
        "--strategy",
        "sliding_window",
        "--horizon",
        "30m");
    record("burst", "hits", "a", 0);
    Watch watch =
        new Watch(
            cluster
                .api()
                .admin()
                .watchEvents(
                    WatchEventsRequest.newBuilder()
                        .setNamespace("burst")
                        .addAllKinds(
                            Arrays.asList(
                                EventKind.EVENT_KIND_METRICS_UPDATED,
                                EventKind.EVENT_KIND_THRESHOLD_EXCEEDED))
                        .build()));
    tally(
        "threshold",
        "set",
        "peak",
        "--namespace",
        "burst",
        "--metric",
        "hits",
        "--last",
        "1500ms",
        "--limit",
        "3",
        "--rearm-below",
        "2");
    cluster.awaitDefinition("burst", listed -> listed.getRulesCount() == 1);
    assertThat(tally("threshold", "list", "--namespace", "burst").stdout()).contains("last 1500ms");
    assertThat(watch.next().getKind()).isEqualTo(EventKind.EVENT_KIND_METRICS_UPDATED);

    // The last 1.5 s hold 3 hits at 2.500; 2 before the hit at 2.501; 0 before the hit at 5.000;
    // and 3 at 6.000.
    record("burst", "hits", "a", 1_001, 2_000, 2_500, 2_501, 5_000, 5_500, 6_000);

    ThresholdExceeded first = watch.next().getThresholdExceeded();
    assertThat(first.getStartMillis() - NINE.toEpochMilli()).isEqualTo(1_001);
    assertThat(first.getEndMillis() - NINE.toEpochMilli()).isEqualTo(2_501);
    assertThat(first.getCount()).isEqualTo(3);
    ThresholdExceeded second = watch.next().getThresholdExceeded();
    assertThat(second.getEventTimeMillis() - NINE.toEpochMilli()).isEqualTo(6_000);
  }

  /** Reads events one by one. The constructor waits until the watch is established. */
  private static final class Watch {

    private final Iterator<WatchEventsResponse> responses;
    private final Deque<Event> events = new ArrayDeque<>();

    Watch(Iterator<WatchEventsResponse> responses) {
      this.responses = responses;
      responses.next();
    }

    Event next() {
      while (events.isEmpty()) {
        events.addAll(responses.next().getEventsList());
      }
      return events.remove();
    }
  }
}
