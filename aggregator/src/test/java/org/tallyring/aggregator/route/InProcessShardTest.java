package org.tallyring.aggregator.route;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.call.DirectMethods;

final class InProcessShardTest {
  private static final ScanResponse RESPONSE = ScanResponse.getDefaultInstance();

  private final ManualEventLoop loop = new ManualEventLoop();
  private final CompletableFuture<ScanResponse> response = new CompletableFuture<>();
  private final List<BooleanSupplier> started = new ArrayList<>();
  private final List<Runnable> continuations = new ArrayList<>();
  private final InProcessShard shard =
      new InProcessShard(
          DirectMethods.NONE.with(
              ScanServiceGrpc.getScanMethod(),
              (request, deadline, cancelled) -> {
                started.add(cancelled);
                return response;
              }),
          () -> true,
          loop,
          () -> continuations::add);

  private CompletableFuture<ScanResponse> scan(int seconds) {
    return Objects.requireNonNull(
        shard.call(
            ScanServiceGrpc.getScanMethod(),
            ScanRequest.getDefaultInstance(),
            Duration.ofSeconds(seconds)));
  }

  @Test
  void onlyAPendingCallChangesThreads() {
    CompletableFuture<ScanResponse> pending = scan(1);
    response.complete(RESPONSE);

    assertThat(scan(1)).isCompletedWithValue(RESPONSE);
    assertThat(pending).isNotDone();
    continuations.forEach(Runnable::run);
    assertThat(pending).isCompletedWithValue(RESPONSE);
  }

  @Test
  void eachCallIsCancelledAtItsOwnDeadline() {
    List<Integer> seconds = List.of(4, 2, 5, 2, 1, 3);
    var calls = seconds.stream().map(this::scan).toList();

    for (int now : List.of(1, 2, 3, 4, 5)) {
      loop.advance(Duration.ofSeconds(1));
      continuations.forEach(Runnable::run);
      assertThat(started.stream().map(BooleanSupplier::getAsBoolean).toList())
          .isEqualTo(seconds.stream().map(due -> due <= now).toList());
    }
    assertThat(calls)
        .extracting(call -> call.handle((none, failure) -> Errors.reasonOf(failure)).join())
        .containsOnly(ErrorReason.ERROR_REASON_DEADLINE);
  }

  @Test
  void theShardSeesACancellationButNoExpiredCall() {
    scan(1).cancel(false);

    assertThat(scan(0)).isCompletedExceptionally();
    assertThat(started).extracting(BooleanSupplier::getAsBoolean).containsExactly(true);
  }
}
