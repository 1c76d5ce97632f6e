package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.ScoreTerm;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Checks that full rankings and ranks match the sorted counts for every strategy, with the right
 * error bounds, before and after a swap and a restart.
 */
final class StrategyScenario {

  private static final String NAMESPACE = "strategies";
  private static final int KEYS = 150;
  private static final long SEED = 20_240_229;
  private static final WindowSelector ALL =
      WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL).build();
  private static final WindowSelector HALF_AN_HOUR =
      WindowSelector.newBuilder()
          .setLast(com.google.protobuf.Duration.newBuilder().setSeconds(1_800))
          .build();

  private final Standalone cluster;
  private final Set<ByteString> keys = new HashSet<>();

  StrategyScenario(Standalone cluster) {
    this.cluster = cluster;
    recordIncrements();
    assertRankedAcrossASwap();
  }

  int keyCount() {
    return keys.size();
  }

  private void recordIncrements() {
    cluster
        .api()
        .createNamespace(
            NamespaceDefinition.newBuilder().setName(NAMESPACE).addMetrics(metric("clicks")));
    create(metric("views").setMorris(Morris.getDefaultInstance()));
    create(metric("visitors").setDistinct(Distinct.getDefaultInstance()));
    create(
        metric("recent").setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(3_600_000)));
    create(metric("hot").setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(8)));
    Random random = new Random(SEED);
    for (int batch = 0; batch < 8; batch++) {
      RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(NAMESPACE);
      for (int i = 0; i < 300; i++) {
        ByteString key = key((int) (KEYS * Math.pow(random.nextDouble(), 2)));
        keys.add(key);
        ByteString user = ByteString.copyFromUtf8("user-" + random.nextInt(200));
        for (String metric : List.of("clicks", "views", "visitors", "recent", "hot")) {
          request.addIncrements(
              Increment.newBuilder()
                  .setKey(key)
                  .setMetric(metric)
                  .setUser(user)
                  .setDelta(1 + i % 3));
        }
      }
      cluster.api().counters().record(request.build());
    }
  }

  private void assertRankedAcrossASwap() {
    assertRanked("clicks", ALL, true);
    assertRanked("recent", ALL, true);
    assertRanked("recent", HALF_AN_HOUR, true);
    assertRanked("views", ALL, false);
    assertRanked("visitors", ALL, false);
    assertRanked("visitors", HALF_AN_HOUR, false);
    assertMixedQueryReportsTheWorstAccuracy();
    assertHeavyHittersCanBeIncludedButNotScored();

    cluster
        .api()
        .admin()
        .swapMetric(
            SwapMetricRequest.newBuilder()
                .setNamespace(NAMESPACE)
                .setMetric(metric("views").setFixedWindow(FixedWindow.getDefaultInstance()))
                .build());
    cluster
        .api()
        .counters()
        .record(
            RecordRequest.newBuilder()
                .setNamespace(NAMESPACE)
                .addIncrements(Increment.newBuilder().setKey(key(0)).setMetric("views").setDelta(9))
                .build());

    assertRanked("views", ALL, false);
  }

  void assertRecovered() {
    assertRanked("views", ALL, false);
    assertRanked("visitors", HALF_AN_HOUR, false);
    assertRanked("recent", HALF_AN_HOUR, true);
  }

  /** Retries, because ranked views lag by up to a second. */
  private void assertRanked(String metric, WindowSelector window, boolean exact) {
    await(metric).ignoreExceptions().untilAsserted(() -> assertRankedNow(metric, window, exact));
  }

  private void assertRankedNow(String metric, WindowSelector window, boolean exact) {
    ClusterApi api = cluster.api();
    GetCountsRequest.Builder all =
        GetCountsRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setMetric(metric)
            .setWindow(window)
            .setRequireComplete(true);
    for (int i = 0; i < KEYS; i++) {
      all.addKeys(key(i));
    }
    List<KeyCount> sorted =
        api.counters().getCounts(all.build()).getCountsList().stream()
            .filter(count -> count.getCount() != 0)
            .sorted(
                Comparator.comparingLong(KeyCount::getCount)
                    .reversed()
                    .thenComparing(
                        KeyCount::getKey, ByteString.unsignedLexicographicalComparator()))
            .toList();
    List<RankedRow> expected = new ArrayList<>();
    for (KeyCount count : sorted) {
      expected.add(
          RankedRow.newBuilder()
              .setRank(expected.size() + 1)
              .setKey(count.getKey())
              .setCount(count.getCount())
              .build());
    }
    assertThat(expected).hasSizeGreaterThan(KEYS / 2);
    List<RankedRow> rows = new ArrayList<>();
    ListRankingRequest.Builder request =
        ListRankingRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setMetric(metric)
            .setWindow(window)
            .setPageSize(40)
            .setRequireComplete(true);
    ListRankingResponse page;
    do {
      page = api.rankings().listRanking(request.build());
      assertAccuracy(page.getLabel(), exact);
      rows.addAll(page.getRowsList());
      request.setPageToken(page.getNextPageToken());
    } while (!page.getNextPageToken().isEmpty());
    assertThat(rows).isEqualTo(expected);
    RankedRow sample = expected.get(expected.size() / 3);
    GetRankResponse rank =
        api.rankings()
            .getRank(
                GetRankRequest.newBuilder()
                    .setNamespace(NAMESPACE)
                    .setMetric(metric)
                    .setWindow(window)
                    .setKey(sample.getKey())
                    .setNeighbors(2)
                    .setRequireComplete(true)
                    .build());
    assertThat(rank.getRank()).isEqualTo(sample.getRank());
    assertThat(rank.getTotal()).isEqualTo(expected.size());
    assertThat(rank.getCount()).isEqualTo(sample.getCount());
    int index = (int) sample.getRank() - 1;
    assertThat(rank.getAboveList()).isEqualTo(expected.subList(index - 2, index));
    assertThat(rank.getBelowList()).isEqualTo(expected.subList(index + 1, index + 3));
    assertAccuracy(rank.getLabel(), exact);
  }

  private static void assertAccuracy(AnswerLabel label, boolean exact) {
    assertThat(label.getExact()).isEqualTo(exact);
    assertThat(label.getStandardError() > 0).isEqualTo(!exact);
    assertThat(label.hasSinceTime()).isFalse();
  }

  private void assertMixedQueryReportsTheWorstAccuracy() {
    GetTopKResponse scored =
        top(request ->
            request
                .addInclude("recent")
                .addScore(term("clicks", 1_000_000))
                .addScore(term("visitors", 500_000)));
    assertThat(scored.getItemsList()).hasSize(10);
    assertThat(scored.getItems(0).getCount()).isEqualTo(scored.getItems(0).getIncluded(0));
    assertAccuracy(scored.getLabel(), false);
    assertAccuracy(top(request -> request.addInclude("recent")).getLabel(), true);
  }

  private void assertHeavyHittersCanBeIncludedButNotScored() {
    GetTopKResponse included = top(request -> request.addInclude("hot"));
    assertThat(included.getLabel().getMaxError()).isPositive();
    assertThat(included.getLabel().getExact()).isFalse();
    assertThatThrownBy(() -> top(request -> request.addScore(term("hot", 1_000_000))))
        .satisfies(failure ->
            assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_BAD_STRATEGY));
  }

  private GetTopKResponse top(UnaryOperator<GetTopKRequest.Builder> customizer) {
    return cluster
        .api()
        .rankings()
        .getTopK(
            customizer
                .apply(
                    GetTopKRequest.newBuilder()
                        .setNamespace(NAMESPACE)
                        .setMetric("clicks")
                        .setWindow(ALL)
                        .setRequireComplete(true))
                .build());
  }

  private static ScoreTerm term(String metric, long weightMicros) {
    return ScoreTerm.newBuilder().setMetric(metric).setWeightMicros(weightMicros).build();
  }

  private static MetricDefinition.Builder metric(String name) {
    return MetricDefinition.newBuilder().setName(name);
  }

  private void create(MetricDefinition.Builder metric) {
    cluster
        .api()
        .admin()
        .createMetric(
            CreateMetricRequest.newBuilder().setNamespace(NAMESPACE).setMetric(metric).build());
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("sku-" + number);
  }
}
