package org.tallyring.systemtests;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/** Clients that each buy one unit after another of a key, until the cluster rejects a purchase. */
final class FlashSale {

  private FlashSale() {}

  /**
   * Runs the sale. A failure other than BELOW_MINIMUM fails it.
   *
   * @param onSold gets the number of units sold after each purchase, on the buyer's thread
   * @return the number of acknowledged purchases
   */
  static int run(
      TallyringClient.Builder clients, int buyers, Increment purchase, IntConsumer onSold) {
    AtomicInteger sold = new AtomicInteger();
    ExecutorService threads = Executors.newFixedThreadPool(buyers);
    try {
      Stream.generate(clients::build).limit(buyers).toList().stream()
          .map(client ->
              CompletableFuture.runAsync(
                  () -> buy(client, purchase, () -> onSold.accept(sold.incrementAndGet())),
                  threads))
          .toList()
          .forEach(CompletableFuture::join);
    } finally {
      threads.shutdownNow();
    }
    return sold.get();
  }

  private static void buy(TallyringClient client, Increment purchase, Runnable onSold) {
    try (client) {
      while (!Thread.currentThread().isInterrupted()) {
        client.recordAsync(purchase).join();
        onSold.run();
      }
    } catch (CompletionException failure) {
      if (!(failure.getCause() instanceof TallyringException rejected)
          || rejected.reason() != ErrorReason.ERROR_REASON_BELOW_MINIMUM) {
        throw failure;
      }
    }
  }
}
