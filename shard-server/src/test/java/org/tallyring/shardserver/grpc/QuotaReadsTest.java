package org.tallyring.shardserver.grpc;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.Window;

/** Requests that read many different quotas, with deltas of 0. */
final class QuotaReadsTest {
  private static final int QUOTAS = 200;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRequestHasFewReadsInFlightAndStartsNoneAfterItsCallerHasLeft(boolean leaves)
      throws ExecutionException, InterruptedException {
    ShardCluster cluster = new ShardCluster(grpc);
    var counters = CounterServiceGrpc.newFutureStub(cluster.channel(FIRST));
    Increment click = Increment.newBuilder().setKey(key(2)).setMetric("clicks").build();
    counters.record(RecordRequest.newBuilder().addIncrements(click).build()).get();
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int maximum = 1; maximum <= QUOTAS; maximum++) {
      request
          .addIncrementsBuilder()
          .mergeFrom(click)
          .setDelta(0)
          .getLimitedBuilder()
          .setPer(Window.WINDOW_DAY)
          .setMaximum(Amount.newBuilder().setInteger(maximum))
          .setDelta(Amount.newBuilder().setInteger(0));
    }
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    CompletableFuture<Boolean> held = new CompletableFuture<>();
    var _ = cluster.range(SECOND, 2).read(engine -> held.complete(true) && release.join());
    held.join();

    // An aggregator in the same process calls it this way, without a context that gRPC cancels.
    AtomicBoolean left = new AtomicBoolean();
    Future<RecordResponse> response =
        requireNonNull(
                cluster.services(FIRST).directMethods().find(CounterServiceGrpc.getRecordMethod()))
            .start(
                request.setOutcomesByRow(true).build(),
                Deadline.after(1, TimeUnit.MINUTES),
                left::get);
    try {
      await().until(() -> reads(cluster) >= 64 || response.isDone());
      assertThat(reads(cluster)).isEqualTo(64);
      left.set(leaves);
    } finally {
      release.complete(true);
    }

    int read = leaves ? 64 : QUOTAS;
    assertThat(response.get().getLeftOut()).isEqualTo(QUOTAS - read);
    assertThat(response.get().getCountsList())
        .filteredOn(RowCount::hasCount)
        .hasSize(read)
        .allSatisfy(state -> assertThat(state.getCount()).isEqualTo(1));
    assertThat(reads(cluster)).isEqualTo(read);
    if (!leaves) {
      assertThat(response.get().getCountsList())
          .map(RowCount::getRemaining)
          .isEqualTo(LongStream.range(0, QUOTAS).boxed().toList());
    }
  }

  private static long reads(ShardCluster cluster) {
    return cluster.withDeadline.stream().filter(method -> method.endsWith("QueryCounts")).count();
  }
}
