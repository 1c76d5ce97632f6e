package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.ManualScheduler;

final class SharedResultsTest {

  private final ManualScheduler.Direct time = new ManualScheduler.Direct();
  private final SharedResults shared = new SharedResults(time::nanoTime, time::schedule);
  private final List<CompletableFuture<SharedResults.Response<Integer>>> requests =
      new ArrayList<>();

  @Test
  void reusesAResultForItsMaxAgeFromTheStartOfItsRequest() {
    CompletableFuture<Integer> first = query("top");
    time.advance(Duration.ofMillis(30));
    respond(0, Duration.ofMillis(100));
    time.advance(Duration.ofMillis(70));

    assertThat(first).isCompletedWithValue(0);
    assertThat(query("top")).isCompletedWithValue(0);
    assertThat(query("another")).isNotDone();
    time.advance(Duration.ofMillis(1));
    assertThat(query("top")).isNotDone();
  }

  @Test
  void neverSharesAResultWithoutAMaxAge() {
    var _ = query("count");
    respond(0, null);

    assertThat(List.of(query("count"), query("count"))).noneMatch(CompletableFuture::isDone);
    assertThat(requests).hasSize(3);
  }

  @Test
  void concurrentQueriesShareOneRequestButNoResultThatIsOlderThanThey() {
    expireAResult();
    CompletableFuture<Integer> early = query("top");
    time.advance(Duration.ofMillis(1));
    List<CompletableFuture<Integer>> late = List.of(query("top"), query("top"), query("top"));

    respond(1, Duration.ZERO);
    respond(2, Duration.ZERO);

    assertThat(early).isCompletedWithValue(1);
    assertThat(late).allSatisfy(each -> assertThat(each).isCompletedWithValue(2));
    assertThat(requests).hasSize(3);
  }

  @Test
  void aSlowRequestDelaysTheOthersOnlyBriefly() {
    expireAResult();
    var _ = query("top");
    CompletableFuture<Integer> waiting = query("top");

    time.advance(SharedResults.MAX_WAIT);
    respond(2, null);

    assertThat(waiting).isCompletedWithValue(2);
  }

  @Test
  void aResultThatWasRequestedBeforeADeletionIsNotKept() {
    var _ = query("top");

    shared.clear();
    respond(0, Duration.ofMillis(100));

    assertThat(query("top")).isNotDone();
  }

  @Test
  void aFailureIsNotShared() {
    expireAResult();
    CompletableFuture<Integer> failed = query("top");
    CompletableFuture<Integer> waiting = query("top");

    requests.get(1).completeExceptionally(new IllegalStateException("its own deadline"));
    respond(2, null);

    assertThat(failed).isCompletedExceptionally();
    assertThat(waiting).isCompletedWithValue(2);
  }

  @Test
  void keepsABoundedNumberOfResultsAndDropsUnusedOnes() {
    for (int i = 0; i <= SharedResults.MAX_RESULTS; i++) {
      var _ = query("top-" + i);
      respond(i, Duration.ofMillis(100));
    }
    String last = "top-" + SharedResults.MAX_RESULTS;
    assertThat(query(last)).isNotDone();

    time.advance(Duration.ofSeconds(2));
    var _ = query(last);
    respond(requests.size() - 1, Duration.ofMillis(100));

    assertThat(query(last)).isDone();
  }

  private void expireAResult() {
    var _ = query("top");
    respond(0, Duration.ZERO);
    time.advance(Duration.ofMillis(1));
  }

  /** Its result is the number of the request that it came from. */
  private CompletableFuture<Integer> query(String query) {
    return shared
        .<Integer>get(
            query,
            () -> {
              requests.add(new CompletableFuture<>());
              return requests.get(requests.size() - 1);
            })
        .thenApply(Supplier::get);
  }

  private void respond(int request, @Nullable Duration maxAge) {
    requests.get(request).complete(new SharedResults.Response<>(() -> request, maxAge));
  }
}
