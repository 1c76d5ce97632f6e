package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_APPLIED;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_DUPLICATE;
import static org.tallyring.proto.v1.RowOutcome.ROW_OUTCOME_REJECTED;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteMetricKeysRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.Rounding;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/**
 * Runs any admin operations between the attempts of random requests and stream batches. A final
 * outcome must repeat, and {@code sales} must equal the increments that were reported as applied.
 * Add each new operation to {@link #operations}. {@code -Dretry.runs=200} explores more seeds.
 */
final class RetryModelTest {

  private static final String SHOP = "shop";
  private static final int STEPS = 150;

  /** The ranges that get writes; the last starts on the second shard. */
  private static final int RANGES = 3;

  private record Result(RowOutcome outcome, ErrorReason reason, RowCount count) {}

  /** A request, and by increment what each further attempt must return. */
  private record Sent(RecordRequest request, Map<Integer, Result> expected) {}

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private final Random random = new Random(0);
  private final List<Sent> requests = new ArrayList<>();
  private ShardCluster cluster;
  private List<Channel> shards;
  private AdminServiceBlockingStub admin;
  private long[] sales = new long[RANGES];
  private @Nullable MetricDefinition tips;
  private int ids;

  private final List<Runnable> operations =
      List.of(
          this::deleteTips,
          this::recreateTips,
          this::recreateTips,
          this::recreateTips,
          this::swapTips,
          this::addLabel,
          this::deleteKey,
          this::deleteKeyFromSales,
          this::updateNamespace,
          this::setLimits,
          this::setThreshold,
          this::restore,
          this::moveRange);

  @BeforeEach
  void startCluster() {
    // Frequent snapshots flush so small a head, and so move requests to history files.
    cluster = new ShardCluster(grpc, new RangeSettings(1, 1, 64L << 20, 16 << 10));
    cluster.assign(ShardCluster.UNOWNED, SECOND);
    shards = List.of(cluster.channel(FIRST), cluster.channel(SECOND));
    admin = AdminServiceGrpc.newBlockingStub(shards.get(0));
    admin.createNamespace(
        CreateNamespaceRequest.newBuilder()
            .setNamespace(
                NamespaceDefinition.newBuilder()
                    .setName(SHOP)
                    .addMetrics(MetricDefinition.newBuilder().setName("sales")))
            .build());
    cluster.tell();
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("retry.runs", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aRetryKnowsWhatCountedAfterAnyAdminOperation(int seed) {
    random.setSeed(seed);
    for (int step = 0; step < STEPS; step++) {
      sendNewRequest();
      sendNewRequest();
      int range = random.nextInt(RANGES);
      RecordStreamRequest batch = batch(range);
      RecordStreamResponse.Builder first = stream(batch).toBuilder();
      if (first.getOutcome() == Outcome.OUTCOME_APPLIED) {
        sales[range]++;
        first.setOutcome(Outcome.OUTCOME_DUPLICATE);
      }

      pick(operations).run();
      cluster.tell();

      assertThat(stream(batch)).isEqualTo(first.build());
      requests.subList(Math.max(0, requests.size() - 6), requests.size()).forEach(this::attempt);
      assertThat(IntStream.range(0, RANGES).mapToLong(this::countSales).toArray()).isEqualTo(sales);
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static ByteString key(int range) {
    return ShardCluster.key(SHOP, range, 0);
  }

  private static Amount amount(String number) {
    return Amount.newBuilder().setDecimal(number).build();
  }

  private void sendNewRequest() {
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setNamespace(SHOP)
            .setRequestId(ShardCluster.session(++ids))
            .setSequence(random.nextInt(2))
            .setMajorUnits(true)
            .setOutcomesByRow(true)
            .setPartial(random.nextBoolean())
            .setReturnCounts(random.nextBoolean());
    boolean blind = !request.getReturnCounts() && random.nextInt(4) == 0;
    int ranges = 1 + random.nextInt(RANGES);
    for (int i = random.nextInt(4); i >= 0; i--) {
      request.addIncrements(increment(random.nextInt(ranges), blind));
    }
    Sent sent = new Sent(blind ? Marks.blind(request.build()) : request.build(), new HashMap<>());
    requests.add(sent);
    attempt(sent);
  }

  /** Adds 5 to {@code sales} if it names that metric. */
  private Increment.Builder increment(int range, boolean blind) {
    Increment.Builder increment = Increment.newBuilder().setKey(key(range)).setDelta(0);
    String tip = pick(List.of("0", "0", "0.25", "1", "2", blind ? "3" : "-3"));
    switch (random.nextInt(blind ? 4 : 6)) {
      case 0 -> increment.setMetric("sales").setDelta(5);
      case 1 -> increment.setMetric("tips").setDecimalDelta(tip);
      case 2 -> increment.putAmounts("tips", amount(tip));
      case 3 -> increment.putAmounts("tips", amount(tip)).putAmounts("sales", amount("5"));
      default ->
          increment
              .setMetric(pick(List.of("sales", "tips")))
              .getLimitedBuilder()
              .setDelta(amount("5"))
              .setMaximum(amount(pick(List.of("4", "7.5", "9000"))))
              .setPer(Window.WINDOW_DAY);
    }
    if (random.nextInt(4) == 0) {
      increment.setUser(ByteString.copyFromUtf8("ann"));
    }
    if (random.nextInt(10) == 0) {
      increment.putLabels("country", "DE");
    }
    return increment.hasLimited() || random.nextBoolean()
        ? increment
        : increment.setEventTimeMillis(ShardCluster.NOW);
  }

  private void attempt(Sent sent) {
    RecordResponse response = CounterServiceGrpc.newBlockingStub(pick(shards)).record(sent.request);
    assertThat(response.getInDoubt()).isZero();
    assertThat(response.getReasonsList())
        .doesNotContain(ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT);
    for (int i = 0; i < response.getOutcomesCount(); i++) {
      Increment increment = sent.request.getIncrements(i);
      Result result =
          new Result(
              response.getOutcomes(i),
              i < response.getReasonsCount()
                  ? response.getReasons(i)
                  : ErrorReason.ERROR_REASON_UNSPECIFIED,
              i < response.getCountsCount()
                  ? response.getCounts(i)
                  : RowCount.getDefaultInstance());
      boolean sells = increment.getMetric().equals("sales") || increment.containsAmounts("sales");
      if (sent.expected.containsKey(i)) {
        assertThat(result)
            .as("increment %d of %s", i, sent.request)
            .isEqualTo(sent.expected.get(i));
      } else if (result.outcome == ROW_OUTCOME_APPLIED && (sells || changesTips(increment))) {
        sent.expected.put(i, new Result(ROW_OUTCOME_DUPLICATE, result.reason, result.count));
        for (int range = 0; range < RANGES; range++) {
          sales[range] += sells && key(range).equals(increment.getKey()) ? 5 : 0;
        }
      } else if (result.reason == ErrorReason.ERROR_REASON_ABOVE_MAXIMUM
          || (result.outcome == ROW_OUTCOME_REJECTED && sent.request.getPartial())) {
        sent.expected.put(i, result);
      } else if (sells) {
        assertThat(result.outcome)
            .as("a sale that never counted")
            .isNotEqualTo(ROW_OUTCOME_DUPLICATE);
      }
    }
  }

  /** An increment that added nothing may be evaluated again. */
  private boolean changesTips(Increment applied) {
    MetricDefinition metric = Objects.requireNonNull(tips);
    String tip =
        applied.getAmountsOrDefault("tips", amount(applied.getDecimalDelta())).getDecimal();
    return metric.hasMax() || !(tip.equals("0") || (tip.equals("0.25") && metric.getScale() == 0));
  }

  /** Adds 1 to both metrics. */
  private RecordStreamRequest batch(int range) {
    RecordStreamRequest.Builder request =
        ShardCluster.batch(SHOP, range, 1).toBuilder().setSessionId(ShardCluster.session(++ids));
    request
        .getBatchBuilder()
        .setMetrics(0, "sales")
        .addMetrics("tips")
        .addAllMetricIndexes(List.of(0, 1))
        .setKeys(key(range).concat(key(range)))
        .addKeyLengths(key(range).size())
        .setReturnCounts(true)
        .setRejectionIsFinal(true);
    return request.build();
  }

  private RecordStreamResponse stream(RecordStreamRequest batch) {
    Watcher<RecordStreamRequest, RecordStreamResponse> responses = Watcher.eager();
    StreamObserver<RecordStreamRequest> stream =
        CounterServiceGrpc.newStub(pick(shards)).recordStream(responses);
    stream.onNext(batch);
    stream.onCompleted();
    assertThat(responses.end.join()).isNull();
    return responses.messages.get(0);
  }

  private long countSales(int range) {
    return CounterServiceGrpc.newBlockingStub(shards.get(0))
        .getCounts(
            GetCountsRequest.newBuilder()
                .setNamespace(SHOP)
                .setMetric("sales")
                .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
                .addKeys(key(range))
                .build())
        .getCounts(0)
        .getCount();
  }

  private void deleteTips() {
    if (tips != null) {
      admin.deleteMetric(
          DeleteMetricRequest.newBuilder().setNamespace(SHOP).setMetric("tips").build());
      tips = null;
    }
  }

  private void recreateTips() {
    deleteTips();
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("tips");
    switch (random.nextInt(8)) {
      case 0 -> metric.setScale(2);
      case 1 -> metric.setRound(Rounding.ROUNDING_HALF_UP);
      case 2 -> metric.setMinimum(0);
      case 3 -> metric.setMax(KeptValue.getDefaultInstance());
      case 4 -> metric.addLabels("country");
      case 5 -> metric.setDistinct(Distinct.getDefaultInstance());
      default -> metric.setFixedWindow(FixedWindow.getDefaultInstance());
    }
    tips = metric.build();
    admin.createMetric(
        CreateMetricRequest.newBuilder().setNamespace(SHOP).setMetric(metric).build());
  }

  private void swapTips() {
    if (tips != null && (tips.hasDistinct() || tips.hasFixedWindow())) {
      tips =
          tips.hasDistinct()
              ? tips.toBuilder().setFixedWindow(FixedWindow.getDefaultInstance()).build()
              : tips.toBuilder().setDistinct(Distinct.getDefaultInstance()).build();
      admin.swapMetric(
          SwapMetricRequest.newBuilder()
              .setNamespace(SHOP)
              .setMetric(tips)
              .setDiscardCounts(true)
              .build());
    }
  }

  private void addLabel() {
    admin.addLabel(
        AddLabelRequest.newBuilder()
            .setNamespace(SHOP)
            .setMetric("sales")
            .setLabel("country")
            .build());
  }

  private void deleteKey() {
    int range = random.nextInt(RANGES);
    admin.deleteKeys(DeleteKeysRequest.newBuilder().setNamespace(SHOP).addKeys(key(range)).build());
    sales[range] = 0;
  }

  private void deleteKeyFromSales() {
    int range = random.nextInt(RANGES);
    admin.deleteMetricKeys(
        DeleteMetricKeysRequest.newBuilder()
            .setNamespace(SHOP)
            .setMetric("sales")
            .addKeys(key(range))
            .build());
    sales[range] = 0;
  }

  private void updateNamespace() {
    long millis = Duration.ofDays(1 + random.nextInt(9)).toMillis();
    admin.updateNamespace(
        UpdateNamespaceRequest.newBuilder()
            .setNamespace(SHOP)
            .setLatenessMillis(millis / 100)
            .setEventIdHorizonMillis(millis)
            .build());
  }

  private void setLimits() {
    admin.setNamespaceLimits(
        SetNamespaceLimitsRequest.newBuilder()
            .setNamespace(SHOP)
            .setLimits(NamespaceLimits.newBuilder().setMaxKeys(pick(List.of(1, 100, 200))))
            .build());
  }

  private void setThreshold() {
    admin.setThreshold(
        SetThresholdRequest.newBuilder()
            .setNamespace(SHOP)
            .setRule(
                ThresholdRule.newBuilder()
                    .setName("busy")
                    .setMetric("sales")
                    .setWindow(Window.WINDOW_DAY)
                    .setLimit(++ids))
            .build());
  }

  /** The snapshot has all requests but the last, whose retries must not bring it back. */
  private void restore() {
    String name = "snapshot-" + ++ids;
    admin
        .createSnapshot(CreateSnapshotRequest.newBuilder().setNamespace(SHOP).setName(name).build())
        .forEachRemaining(progress -> {});
    long[] captured = sales.clone();
    sendNewRequest();
    admin
        .restoreSnapshot(RestoreSnapshotRequest.newBuilder().setName(name).build())
        .forEachRemaining(progress -> {});
    sales = captured;
  }

  private void moveRange() {
    int range = random.nextInt(RANGES);
    cluster.abandon(range);
    cluster.assign(range, pick(List.of(FIRST, SECOND)));
  }
}
