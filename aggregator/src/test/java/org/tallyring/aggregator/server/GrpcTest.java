package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteMetricResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WatchTopKResponse;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

final class GrpcTest {

  private static final long LAST_HOUR = Instant.parse("2026-01-15T09:00:00Z").toEpochMilli();
  private static final WindowKey HOUR = FakeShards.window(WindowLevel.HOUR, LAST_HOUR);

  private RunningAggregator running;

  @BeforeEach
  void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
  }

  @AfterEach
  void stop() {
    running.close();
  }

  @Test
  void aFinalHourHasCompleteMetadata() {
    running.shards.count(HOUR, "a", 3);
    running.shards.correct(HOUR, "a", 1);

    GetTopKResponse response = top(hour());

    assertThat(response.getLabel())
        .isEqualTo(
            AnswerLabel.newBuilder()
                .setWindow(Window.WINDOW_HOUR)
                .setStartTime(seconds("2026-01-15T09:00:00Z"))
                .setEndTime(seconds("2026-01-15T10:00:00Z"))
                .setAsOfTime(seconds("2026-01-15T10:30:00Z"))
                .setFinal(true)
                .setRevision(1)
                .setExact(true)
                .setRangesTotal(4)
                .setRangesIncluded(4)
                .build());
    assertThat(response.getItems(0).getRank()).isEqualTo(1);
    assertThat(response.getItems(0).getCount()).isEqualTo(4);
    assertThat(response.getItems(0).getKey().toStringUtf8()).isEqualTo("a");
  }

  @Test
  void servesGrpcWebRequests() throws Exception {
    HttpResponse<String> response =
        running.post(
            "/" + TopologyServiceGrpc.getGetTopologyMethod().getFullMethodName(),
            "\0\0\0\0\0",
            "content-type",
            "application/grpc-web+proto");

    // The CLI relies on all of these.
    assertThat(response.headers().firstValue("content-type"))
        .hasValue("application/grpc-web+proto");
    assertThat(response.headers().firstValue("content-length")).isPresent();
    assertThat(response.body()).startsWith("\0").contains("shard-1").endsWith("grpc-status: 0\r\n");
  }

  @Test
  void watchTopKStreamsRankingChanges() {
    running.shards.count(HOUR, "a", 3);
    GetTopKRequest allTime =
        GetTopKRequest.newBuilder()
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .build();
    Iterator<WatchTopKResponse> sent =
        TopKServiceGrpc.newBlockingStub(running.channel)
            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .watchTopK(allTime);
    WatchTopKResponse first = sent.next();
    assertThat(first.getLabel()).isEqualTo(top(allTime).getLabel());
    assertThat(first.getUnchanged()).isFalse();
    WatchTopKResponse unchanged = sent.next();
    assertThat(unchanged.getUnchanged()).isTrue();
    assertThat(unchanged.getLabel()).isEqualTo(first.getLabel());

    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), "lamp", 5);

    WatchTopKResponse next = sent.next();
    while (next.getUnchanged()) {
      next = sent.next();
    }
    assertThat(next.getItemsList()).isEqualTo(top(allTime).getItemsList()).hasSize(1);
    assertThatThrownBy(() ->
            TopKServiceGrpc.newBlockingStub(running.channel)
                .watchTopK(allTime.toBuilder().setK(0).build())
                .next())
        .hasMessageContaining("k: 0 (expected: 1..1000)");
  }

  /** Watchers are notified round-robin, and none is skipped. */
  @Test
  void notifiesAllWatchersBeyondThePerResultLimit() throws InterruptedException {
    running.shards.count(HOUR, "a", 3);
    int watchers = 1_500;
    CountDownLatch subscribed = new CountDownLatch(watchers);
    CountDownLatch notified = new CountDownLatch(watchers);
    for (int i = 0; i < watchers; i++) {
      TopKServiceGrpc.newStub(running.channel)
          .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
          .watchTopK(
              GetTopKRequest.newBuilder()
                  .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
                  .build(),
              new StreamObserver<>() {
                @Override
                public void onNext(WatchTopKResponse response) {
                  subscribed.countDown();
                  if (response.getItemsCount() > 0) {
                    notified.countDown();
                  }
                }

                @Override
                public void onError(Throwable ended) {}

                @Override
                public void onCompleted() {}
              });
    }
    assertThat(subscribed.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), "lamp", 5);

    assertThat(notified.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void cachesAFinalHourUntilALateCorrection() {
    running.shards.count(HOUR, "a", 3);
    top(hour());
    int scansBefore = running.shards.queries();
    for (int i = 0; i < 5; i++) {
      assertThat(top(hour()).getItems(0).getCount()).isEqualTo(3);
    }
    assertThat(running.shards.queries()).isEqualTo(scansBefore);

    running.shards.correct(HOUR, "a", 2);

    await().until(() -> top(hour()).getItems(0).getCount() == 5);
    assertThat(top(hour()).getLabel().getRevision()).isEqualTo(1);
  }

  @Test
  void aWindowIsFinalWhenItsLatenessIsOver() {
    GetTopKRequest lastHour = GetTopKRequest.newBuilder().setWindow(at("10:15:00")).build();
    assertThat(top(lastHour).getLabel().getFinal()).isFalse();

    running.clock.advance(Duration.ofMinutes(30).plusSeconds(59));
    assertThat(top(lastHour).getLabel().getFinal()).isFalse();
    assertThat(top(hour()).getLabel().getStartTime()).isEqualTo(seconds("2026-01-15T09:00:00Z"));

    running.clock.advance(Duration.ofSeconds(1));
    assertThat(top(lastHour).getLabel().getFinal()).isTrue();
    assertThat(top(hour()).getLabel().getStartTime()).isEqualTo(seconds("2026-01-15T10:00:00Z"));
  }

  @Test
  void aSpanUsesTheFinestBucketsThatEveryRangeRetains() {
    running.shards.count(FakeShards.window(WindowLevel.MINUTE, LAST_HOUR), "a", 3);
    running.shards.count(HOUR, "a", 8);
    assertThat(top(span("24h")).getLabel().getBucket()).isEqualTo(Window.WINDOW_MINUTE);
    assertThat(top(span("24h")).getItems(0).getCount()).isEqualTo(3);

    running.shards.keep(
        2, KeptBuckets.EVERYTHING.butOf(WindowLevel.MINUTE, millis("2026-01-14T12:00:00Z")));
    running.clock.advance(Duration.ofMinutes(1));

    GetTopKResponse coarser = top(span("24h"));
    assertThat(coarser.getLabel())
        .isEqualTo(
            AnswerLabel.newBuilder()
                .setBucket(Window.WINDOW_HOUR)
                .setStartTime(seconds("2026-01-14T11:00:00Z"))
                .setEndTime(seconds("2026-01-15T11:00:00Z"))
                .setAsOfTime(seconds("2026-01-15T10:31:00Z"))
                .setExact(true)
                .setRangesTotal(4)
                .setRangesIncluded(4)
                .build());
    assertThat(coarser.getItems(0).getCount()).isEqualTo(8);
    // The reported cutoff is cached, so the next query scans each shard once, not twice.
    int scansBefore = running.shards.queries();
    assertThat(top(span("25h")).getLabel().getBucket()).isEqualTo(Window.WINDOW_HOUR);
    assertThat(running.shards.queries()).isEqualTo(scansBefore + 2);
    assertThat(top(span("1h")).getLabel().getBucket()).isEqualTo(Window.WINDOW_MINUTE);
  }

  @Test
  void cachesAFinalSpanUntilACorrectionAndAnOpenSpanBriefly() {
    WindowKey minute = FakeShards.window(WindowLevel.MINUTE, LAST_HOUR);
    running.shards.count(minute, "a", 3);
    GetTopKRequest sealed = span("2h", WindowSelector.newBuilder().setSealed(true));
    running.clock.advance(Duration.ofSeconds(5));
    top(sealed);
    int scansBefore = running.shards.queries();
    for (int i = 0; i < 5; i++) {
      assertThat(top(sealed).getItems(0).getCount()).isEqualTo(3);
    }
    assertThat(running.shards.queries()).isEqualTo(scansBefore);
    top(span("2h"));
    running.shards.count(minute, "a", 1);
    await().until(() -> top(span("2h")).getItems(0).getCount() == 4);
    assertThat(top(sealed).getItems(0).getCount()).isEqualTo(3);

    running.shards.correct(minute, "a", 2);

    await().until(() -> top(sealed).getItems(0).getCount() == 6);
    assertThat(top(sealed).getLabel().getRevision()).isEqualTo(1);
  }

  @Test
  void cachesANewlyFinalSpanOnlyBriefly() {
    WindowKey minute = FakeShards.window(WindowLevel.MINUTE, LAST_HOUR);
    running.shards.count(minute, "a", 3);
    GetTopKRequest sealed = span("2h", WindowSelector.newBuilder().setSealed(true));
    running.clock.advance(Duration.ofMillis(4_999));
    assertThat(top(sealed).getLabel().getFinal()).isTrue();

    // Accepted in time but applied from the journal only now, so not a correction.
    running.shards.count(minute, "a", 1);

    await().until(() -> top(sealed).getItems(0).getCount() == 4);
  }

  @Test
  void reportsAnExpiredWindowAsNotRetained() {
    running.shards.keep(
        1, KeptBuckets.EVERYTHING.butOf(WindowLevel.HOUR, millis("2026-01-15T09:00:00Z")));

    assertThat(top(hour()).getLabel().getRangesIncluded()).isEqualTo(4);
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> top(GetTopKRequest.newBuilder().setWindow(at("08:15:00")).build()))
          .hasMessageContaining(
              "window: hour of 2026-01-15T08:00:00Z (expected: 2026-01-15T09:00:00Z or later;")
          .satisfies(failure -> {
            assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.NOT_FOUND);
            assertThat(Errors.reasonOf(failure))
                .isEqualTo(ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED);
          });
    }
  }

  @Test
  void aSeriesIsForwarded() {
    running.shards.count(HOUR, "a", 8);
    assertThat(
            CounterServiceGrpc.newBlockingStub(running.channel)
                .getSeries(
                    GetSeriesRequest.newBuilder()
                        .setMetric("clicks")
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setStep(Window.WINDOW_HOUR)
                        .setStartTime(seconds("2026-01-15T09:00:00Z"))
                        .setEndTime(seconds("2026-01-15T10:00:00Z"))
                        .build())
                .getPoints(0)
                .getCount())
        .isEqualTo(8);
  }

  @Test
  @Tag(Tier.EXTENDED)
  void reportsTheRangesOfAMissingShardAsIncomplete() {
    running.shards.count(HOUR, "a", 3);
    assertThat(top(hour()).getLabel().getRangesIncluded()).isEqualTo(4);

    running.servers.kill("shard-2");

    for (GetTopKRequest request : List.of(hour(), all())) {
      GetTopKRequest partial = request.toBuilder().setAllowPartial(true).build();
      await().until(() -> top(partial).getLabel().getRangesIncluded() == 2);
      assertThat(top(partial).getLabel().getRangesTotal()).isEqualTo(4);
      assertThatThrownBy(() -> top(request))
          .satisfies(failure -> {
            assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_INCOMPLETE);
            assertThat(Errors.retryDelayOf(failure)).isPresent();
          });
    }
  }

  @Test
  @Tag(Tier.EXTENDED)
  void aResultWithoutAnyRangeIsAnError() {
    running.shards.count(HOUR, "a", 3);
    TopKServiceGrpc.TopKServiceBlockingStub rankings =
        TopKServiceGrpc.newBlockingStub(running.channel);
    Iterator<WatchTopKResponse> watch = rankings.withDeadlineAfter(TIMEOUT).watchTopK(all());
    assertThat(watch.hasNext()).isTrue();

    for (int range = 0; range < 4; range++) {
      running.shards.move(range, "dead-shard");
    }
    running.shards.notifyWatchers();

    String message = "4 of 4 ranges are unavailable";
    assertThatThrownBy(() -> watch.forEachRemaining(result -> {})).hasMessageContaining(message);
    assertThatThrownBy(() -> top(all())).hasMessageContaining(message);
    String clicks = "/v1/namespaces/default/metrics/clicks/";
    HttpClient http = HttpClient.newHttpClient();
    // Concurrently, because each waits for ranges that might be moving.
    Stream.of(
            clicks + "top-k?window=hour",
            clicks + "top-k/stream",
            clicks + "total",
            clicks + "total?last=1h&keys=true",
            clicks + "ranking",
            clicks + "series",
            clicks + "trending",
            clicks + "cohorts",
            "/v1/namespaces/default/funnel?steps=clicks,clicks")
        .map(route -> HttpRequest.newBuilder(running.uri(route)).build())
        .map(request -> http.sendAsync(request, HttpResponse.BodyHandlers.ofString()))
        .toList()
        .forEach(pending -> {
          HttpResponse<String> response = pending.join();
          assertThat(response.statusCode()).as("%s", response.uri()).isEqualTo(503);
          assertThat(response.body()).contains("\"reason\":\"INCOMPLETE\"", message);
        });
  }

  @Test
  void unreadableHistoryFailsAQueryWithItsCause() {
    running.shards.damagedShard = "shard-2";
    QueryRequest keys = QueryRequest.newBuilder().setCountKeys(true).build();

    assertThatThrownBy(() -> QueryServiceGrpc.newBlockingStub(running.channel).query(keys))
        .hasMessageContaining("history file 7")
        .extracting(Errors::reasonOf)
        .isEqualTo(ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE);
  }

  @Test
  void rejectsInvalidQueriesWithAReason() {
    assertRejected(hour().toBuilder().setK(0).build(), ErrorReason.ERROR_REASON_BAD_K);
    assertRejected(hour().toBuilder().setK(1001).build(), ErrorReason.ERROR_REASON_BAD_K);

    assertRejected(
        GetTopKRequest.newBuilder()
            .setWindow(at("10:15:00").toBuilder().setWindowValue(99))
            .build(),
        ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(span("59S"), ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(span("9601h"), ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(
        span("1h", WindowSelector.newBuilder().setWindow(Window.WINDOW_HOUR)),
        ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(
        span("1h", WindowSelector.newBuilder().setTime(seconds("2026-01-15T10:35:01Z"))),
        ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(
        span("1h", WindowSelector.newBuilder().setCurrent(false)),
        ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(
        GetTopKRequest.newBuilder()
            .setWindow(at("10:15:00").toBuilder().setWindow(Window.WINDOW_MINUTE))
            .build(),
        ErrorReason.ERROR_REASON_BAD_WINDOW);
    assertRejected(
        hour().toBuilder().setNamespace("a b").build(), ErrorReason.ERROR_REASON_BAD_NAME);
    assertRejected(
        hour().toBuilder().setNamespace("nobody").build(),
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);
    assertRejected(
        hour().toBuilder().setMetric("smiles").build(), ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
  }

  @Test
  void namespaceCreationAndDeletionTakeEffectImmediately() {
    AdminServiceGrpc.AdminServiceBlockingStub admin =
        AdminServiceGrpc.newBlockingStub(running.channel);
    admin.createNamespace(
        CreateNamespaceRequest.newBuilder()
            .setNamespace(
                NamespaceDefinition.newBuilder()
                    .setName("shop")
                    .addMetrics(MetricDefinition.newBuilder().setName("sales")))
            .build());
    GetTopKRequest sales =
        GetTopKRequest.newBuilder()
            .setNamespace("shop")
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .build();
    assertThat(top(sales).getItemsList()).isEmpty();
    running.shards.define(
        NamespaceDefinition.newBuilder()
            .setName("elsewhere")
            .addMetrics(MetricDefinition.newBuilder().setName("hits"))
            .build());
    assertThat(top(sales.toBuilder().setNamespace("elsewhere").build()).getItemsList()).isEmpty();

    admin.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName("shop").build());

    assertRejected(sales, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);
  }

  @Test
  void aDefinitionIsCachedAfterAChangeAndEvictedByARestore() throws Exception {
    NamespaceDefinition shop =
        NamespaceDefinition.newBuilder()
            .setName("shop")
            .setUid(FakeShards.UID)
            .addMetrics(MetricDefinition.newBuilder().setName("sales"))
            .build();
    running.servers.stubs.on(
        AdminServiceGrpc.getDeleteMetricMethod(),
        (request, call) -> {
          call.onNext(DeleteMetricResponse.newBuilder().setNamespace(shop).build());
          call.onCompleted();
        });
    // A refresh of the directory would evict the namespace, which the fake shards do not list.
    running.servers.stubs.on(AdminServiceGrpc.getListNamespacesMethod(), (request, call) -> {});
    var admin = AdminServiceGrpc.newBlockingStub(running.channel);
    GetTopKRequest sales = all().toBuilder().setNamespace("shop").build();

    admin.deleteMetric(DeleteMetricRequest.newBuilder().setDryRun(true).build());
    assertRejected(sales, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);

    admin.deleteMetric(DeleteMetricRequest.getDefaultInstance());
    assertThat(top(sales).getItemsList()).isEmpty();

    running.servers.stubs.on(
        AdminServiceGrpc.getRestoreSnapshotMethod(),
        (request, call) -> {
          call.onNext(RestoreSnapshotResponse.newBuilder().setNamespace("shop").build());
          call.onCompleted();
        });
    assertThat(admin.restoreSnapshot(RestoreSnapshotRequest.getDefaultInstance()))
        .toIterable()
        .hasSize(1);
    assertRejected(sales, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);

    admin.deleteMetric(DeleteMetricRequest.getDefaultInstance());
    assertThat(running.post("/v1/snapshots/monday/restore", "{}").statusCode()).isEqualTo(200);
    assertRejected(sales, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);
  }

  @Test
  void countsAreForwarded() {
    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), "a", 8);
    assertThat(
            CounterServiceGrpc.newBlockingStub(running.channel)
                .getCounts(
                    GetCountsRequest.newBuilder()
                        .setMetric("clicks")
                        .addKeys(ByteString.copyFromUtf8("a"))
                        .build())
                .getCounts(0)
                .getCount())
        .isEqualTo(8);
  }

  @Test
  void aStreamOfBatchesIsForwardedInOrder() {
    List<RecordStreamResponse> responses = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    StreamObserver<RecordStreamRequest> batches =
        CounterServiceGrpc.newStub(running.channel)
            .recordStream(
                new StreamObserver<>() {
                  @Override
                  public void onNext(RecordStreamResponse response) {
                    responses.add(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    end.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {
                    end.complete(null);
                  }
                });
    // 12 MB in total, more than the limit of one message.
    ByteString keys = ByteString.copyFrom(new byte[60_000]);
    for (int i = 1; i <= 200; i++) {
      batches.onNext(
          RecordStreamRequest.newBuilder()
              .setBatch(RecordBatch.newBuilder().setSequence(i).setKeys(keys))
              .build());
    }
    batches.onCompleted();

    assertThat(end).succeedsWithin(TIMEOUT);
    assertThat(responses).hasSize(200);
    for (int i = 0; i < 200; i++) {
      assertThat(responses.get(i).getSequence()).isEqualTo(i + 1);
    }
  }

  @Test
  void aStreamGoesToTheOwnerOfItsFirstBatch() {
    // A collection that times out on a slow host makes the owner silent for a moment.
    await()
        .untilAsserted(() -> {
          running.shards.batchReceivers.clear();
          stream(1, 0);
          stream(1);
          stream(0);
          assertThat(running.shards.batchReceivers)
              .containsExactly("shard-2", "shard-2", "shard-2", "shard-1");
        });
  }

  @Test
  void aStreamWithoutBatchesEnds() throws InterruptedException, StatusException, TimeoutException {
    stream();

    assertThat(running.shards.batchReceivers).isEmpty();
  }

  private void stream(int... ranges)
      throws InterruptedException, StatusException, TimeoutException {
    var call = CounterServiceGrpc.newBlockingV2Stub(running.channel).recordStream();
    for (int range : ranges) {
      call.write(
          RecordStreamRequest.newBuilder()
              .setBatch(RecordBatch.newBuilder().setRangeId(range))
              .build());
      assertThat(call.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotNull();
    }
    call.halfClose();
    assertThat(call.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNull();
  }

  @Test
  void aChangeOutlastsItsCaller() {
    var deletion =
        AdminServiceGrpc.newFutureStub(running.channel)
            .deleteNamespace(
                DeleteNamespaceRequest.newBuilder().setName(FakeShards.STALLED_NAMESPACE).build());
    Context atShard = running.shards.stalledDeletion.join();

    deletion.cancel(true);

    await().during(Duration.ofMillis(300)).until(() -> !atShard.isCancelled());
  }

  @Test
  void forwardsEventsWithBackpressureAndPropagatesCancellation() {
    Context.CancellableContext watching = Context.current().withCancellation();
    watching.run(() -> {
      Iterator<WatchEventsResponse> events =
          AdminServiceGrpc.newBlockingStub(running.channel)
              .watchEvents(WatchEventsRequest.newBuilder().setResumeToken("t").build());
      for (int i = 1; i <= 10; i++) {
        WatchEventsResponse next = events.next();
        assertThat(next.getEvents(0).getNumber()).isEqualTo(i);
        assertThat(next.getResumeToken()).isEqualTo("t" + i);
      }
      // The fake sends without end, so backpressure from the watcher must stop it.
      await()
          .during(Duration.ofMillis(300))
          .until(running.shards.eventsSent::get, sent -> sent < 20_000);
      for (int i = 11; i <= 3_000; i++) {
        assertThat(events.next().getEvents(0).getNumber()).isEqualTo(i);
      }
    });

    watching.cancel(null);

    await().until(() -> running.shards.watchesEnded.get() == 1);
  }

  @Test
  void forwardsVerifyAndReadLogStreamsToCompletion() {
    AdminServiceGrpc.AdminServiceBlockingStub admin =
        AdminServiceGrpc.newBlockingStub(running.channel);
    List<Integer> verified = new ArrayList<>();
    admin
        .verifyRanges(VerifyRangesRequest.newBuilder().addRangeIds(3).addRangeIds(5).build())
        .forEachRemaining(response -> verified.add(response.getRange().getRangeId()));
    assertThat(verified).containsExactly(3, 5);

    JournalPosition from = JournalPosition.newBuilder().setSegment(2).setEntry(7).build();
    Iterator<ReadLogResponse> entries =
        admin.readLog(ReadLogRequest.newBuilder().setFrom(from).build());
    assertThat(entries.next().getEntry().getPosition()).isEqualTo(from);
    assertThat(entries.hasNext()).isFalse();
  }

  @Test
  void servesTheTopologyAndStreamsItsChanges() {
    assertThat(
            TopologyServiceGrpc.newBlockingStub(running.channel)
                .getTopology(GetTopologyRequest.getDefaultInstance())
                .getTopology())
        .isEqualTo(running.shards.topology());
    Iterator<WatchTopologyResponse> topologies =
        TopologyServiceGrpc.newBlockingStub(running.channel)
            .watchTopology(WatchTopologyRequest.getDefaultInstance());
    assertThat(topologies.next().getTopology().getShardsCount()).isEqualTo(2);

    // The shard stays up: a broken watch would reconnect and repeat the old topology.
    running.shards.leave("shard-2");

    assertThat(topologies.next().getTopology().getShardsCount()).isEqualTo(1);
  }

  @Test
  void rejectsAnOversizedMessageWithAReason() {
    RecordRequest large =
        RecordRequest.newBuilder().setRequestId(ByteString.copyFrom(new byte[5 << 20])).build();

    assertThatThrownBy(() -> CounterServiceGrpc.newBlockingStub(running.channel).record(large))
        .satisfies(failure -> {
          assertThat(Status.fromThrowable(failure).getCode())
              .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
          assertThat(Errors.reasonOf(failure))
              .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
        });
  }

  @Test
  void healthAndReflectionAreServed() {
    assertThat(
            HealthGrpc.newBlockingStub(running.channel)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus())
        .isEqualTo(ServingStatus.SERVING);
    assertThat(
            HealthGrpc.newBlockingStub(running.channel)
                .check(
                    HealthCheckRequest.newBuilder().setService("tallyring.v1.TopKService").build())
                .getStatus())
        .isEqualTo(ServingStatus.SERVING);
    CompletableFuture<ServerReflectionResponse> services = new CompletableFuture<>();
    StreamObserver<ServerReflectionRequest> reflection =
        ServerReflectionGrpc.newStub(running.channel)
            .serverReflectionInfo(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    services.complete(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    services.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    reflection.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    assertThat(services)
        .succeedsWithin(TIMEOUT)
        .satisfies(response ->
            assertThat(response.getListServicesResponse().getServiceList())
                .extracting(service -> service.getName())
                .contains(
                    "tallyring.v1.TopKService",
                    "tallyring.v1.CounterService",
                    "tallyring.v1.AdminService",
                    "tallyring.v1.TopologyService",
                    "grpc.health.v1.Health"));
    reflection.onCompleted();
  }

  /** Without them, {@code grpcurl} cannot print the reason of an error. */
  @Test
  void reflectionResolvesEveryErrorDetail() throws Exception {
    var call =
        ServerReflectionGrpc.newBlockingV2Stub(running.channel)
            .withDeadlineAfter(TIMEOUT)
            .serverReflectionInfo();
    for (String type :
        List.of(
            "google.rpc.ErrorInfo",
            "google.rpc.RetryInfo",
            "google.rpc.BadRequest",
            "tallyring.v1.RecordSummary")) {
      call.write(ServerReflectionRequest.newBuilder().setFileContainingSymbol(type).build());
      assertThat(call.read().hasFileDescriptorResponse()).as(type).isTrue();
    }
    call.halfClose();
  }

  /** As {@code grpcurl describe} does: one stream, and each request after the last response. */
  @Test
  void reflectionRespondsOnceToEachRequest() throws Exception {
    var call =
        ServerReflectionGrpc.newBlockingV2Stub(running.channel)
            .withDeadlineAfter(TIMEOUT)
            .serverReflectionInfo();
    for (String service : List.of("Admin", "Topology", "TopK", "Counter")) {
      ServerReflectionRequest request =
          ServerReflectionRequest.newBuilder()
              .setFileContainingSymbol("tallyring.v1." + service + "Service")
              .build();
      call.write(request);
      assertThat(call.read().getOriginalRequest()).isEqualTo(request);
    }
    call.halfClose();
    assertThat(call.read()).isNull();
  }

  private void assertRejected(GetTopKRequest request, ErrorReason reason) {
    assertThatThrownBy(() -> top(request))
        .isInstanceOf(StatusRuntimeException.class)
        .satisfies(failure -> assertThat(Errors.reasonOf(failure)).isEqualTo(reason));
  }

  private GetTopKResponse top(GetTopKRequest request) {
    return TopKServiceGrpc.newBlockingStub(running.channel).getTopK(request);
  }

  private static GetTopKRequest hour() {
    return GetTopKRequest.newBuilder()
        .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_HOUR))
        .build();
  }

  private static GetTopKRequest all() {
    return GetTopKRequest.newBuilder()
        .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
        .build();
  }

  private static WindowSelector at(String time) {
    return WindowSelector.newBuilder()
        .setWindow(Window.WINDOW_HOUR)
        .setTime(seconds("2026-01-15T" + time + "Z"))
        .build();
  }

  private static GetTopKRequest span(String length) {
    return span(length, WindowSelector.newBuilder());
  }

  private static GetTopKRequest span(String length, WindowSelector.Builder at) {
    Duration last = Duration.parse("PT" + length);
    return GetTopKRequest.newBuilder().setWindow(at.setLast(ProtoTimes.duration(last))).build();
  }

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  private static Timestamp seconds(String time) {
    return Timestamp.newBuilder().setSeconds(Instant.parse(time).getEpochSecond()).build();
  }
}
