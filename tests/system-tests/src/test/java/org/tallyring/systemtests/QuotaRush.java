package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.tallyring.client.Decision;
import org.tallyring.client.Quota;
import org.tallyring.client.TallyringClient;
import org.tallyring.topology.window.WindowLevel;

/** Parallel callers that each try once to use the monthly quota of each customer. */
final class QuotaRush {
  private static final int CALLERS = 40;
  private static final int CLIENTS = 4;
  private static final int CUSTOMERS = 30;
  private static final int MAXIMUM = 10;

  private QuotaRush() {}

  /**
   * Runs the calls, and checks that exactly the maximum counted for each customer.
   *
   * @param fault runs once, while the callers are in flight
   */
  static void assertExact(TallyringClient.Builder builder, String prefix, Runnable fault) {
    Quota quota = Quota.per(MAXIMUM, WindowLevel.MONTH).timeout(Duration.ofMinutes(1));
    List<TallyringClient> clients = Stream.generate(builder::build).limit(CLIENTS).toList();
    ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> ended = started.thenRunAsync(fault);
    try {
      for (int customer = 0; customer < CUSTOMERS || !ended.isDone(); customer++) {
        String key = prefix + customer;
        List<CompletableFuture<Decision>> calls =
            IntStream.range(0, CALLERS)
                .mapToObj(caller ->
                    CompletableFuture.supplyAsync(
                        () -> clients.get(caller % CLIENTS).decide("calls", key, quota), threads))
                .toList();
        if (customer == CUSTOMERS / 3) {
          started.complete(null);
        }
        long allowed = assertExact(calls.stream().map(CompletableFuture::join).toList());
        assertThat(clients.get(0).count("calls", key)).isEqualTo(allowed);
      }
      ended.join();
    } finally {
      threads.shutdownNow();
      clients.forEach(TallyringClient::close);
    }
  }

  /** Returns the number of allowed calls: the maximum, unless a month ended among them. */
  private static long assertExact(List<Decision> results) {
    assertThat(results).allMatch(result -> result.failure().isEmpty());
    var months = results.stream().collect(Collectors.groupingBy(Decision::resetTime));
    for (List<Decision> month : months.values()) {
      assertThat(
              month.stream()
                  .filter(Decision::allowed)
                  .map(result -> result.decimalCount().longValueExact()))
          .containsExactlyInAnyOrderElementsOf(
              LongStream.rangeClosed(1, Math.min(MAXIMUM, month.size())).boxed().toList());
    }
    return results.stream().filter(Decision::allowed).count();
  }
}
