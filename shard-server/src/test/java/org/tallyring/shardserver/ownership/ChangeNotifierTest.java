package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Waits;

final class ChangeNotifierTest {

  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofMillis(1);

  private long nanos;
  private final ChangeNotifier notifier = new ChangeNotifier(() -> nanos);

  @Test
  void notifiesAWaiterOfTheNextChange() {
    nanos += LONG.toNanos();
    CompletableFuture<Boolean> next = notifier.next(LONG);
    assertThat(next).isNotDone();

    notifier.signal();

    assertThat(next).isCompletedWithValue(true);
    assertThat(notifier.waiting()).isZero();
  }

  @Test
  void timesOutWithoutAChange() {
    nanos += LONG.toNanos();
    assertThat(notifier.next(SHORT)).succeedsWithin(Waits.TIMEOUT).isEqualTo(false);
    Awaitility.await().untilAsserted(() -> assertThat(notifier.waiting()).isZero());
  }

  @Test
  void reportsARecentChangeOnceItIsPublished() {
    nanos += LONG.toNanos();
    notifier.signal();

    assertThat(notifier.next(LONG)).succeedsWithin(Waits.TIMEOUT).isEqualTo(true);
  }

  @Test
  void removesACompletedWaiter() {
    nanos += LONG.toNanos();
    notifier.next(LONG).complete(false);
    assertThat(notifier.waiting()).isZero();
  }
}
