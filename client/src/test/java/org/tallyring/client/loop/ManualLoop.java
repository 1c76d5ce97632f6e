package org.tallyring.client.loop;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.tallyring.testkit.ManualScheduler;

/** An event loop in virtual time. */
public final class ManualLoop extends ManualScheduler implements EventLoop {

  public ManualLoop() {
    // The origin of a loop's clock is arbitrary.
    advance(Duration.ofSeconds(1));
  }

  /** Runs a blocking call on another thread, and advances the clock until it returns. */
  public void advanceDuring(Runnable call) {
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(call, task -> new Thread(task).start());
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          advance(Duration.ofMillis(20));
          return done.isDone();
        });
    done.join();
  }

  @Override
  public void close() {
    shutdownNow();
  }
}
