package org.tallyring.shardserver.ownership.term;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.ManualScheduler;

final class ChangeNotifierTest {

  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofMillis(1);

  private final ManualScheduler timer = new ManualScheduler();
  private final ChangeNotifier notifier = new ChangeNotifier(timer::nanoTime, timer);

  @Test
  void notifiesAWaiterOfTheNextChange() {
    timer.advance(LONG);
    CompletableFuture<Boolean> next = notifier.next(LONG);
    assertThat(next).isNotDone();

    notifier.signal();

    assertThat(next).isCompletedWithValue(true);
    assertThat(notifier.waiting()).isZero();
  }

  @Test
  void timesOutWithoutAChange() {
    timer.advance(LONG);
    CompletableFuture<Boolean> next = notifier.next(SHORT);
    timer.advance(SHORT);

    assertThat(next).isCompletedWithValue(false);
    assertThat(notifier.waiting()).isZero();
  }

  @Test
  void reportsARecentChangeOnceItIsPublished() {
    timer.advance(LONG);
    notifier.signal();

    CompletableFuture<Boolean> next = notifier.next(LONG);
    timer.advance(Duration.ofSeconds(1));

    assertThat(next).isCompletedWithValue(true);
  }

  @Test
  void removesACompletedWaiter() {
    timer.advance(LONG);
    notifier.next(LONG).complete(false);
    assertThat(notifier.waiting()).isZero();
  }
}
