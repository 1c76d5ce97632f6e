package org.tallyring.transport.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.ManualScheduler;

final class DeadlineQueueTest {

  private final ManualScheduler timer = new ManualScheduler();
  private final DeadlineQueue queue = new DeadlineQueue(timer::schedule, timer::nanoTime);

  @Test
  void eachTaskRunsAtItsTimeUnlessItWasCancelled() {
    Random random = new Random(1);
    Map<Integer, Long> expected = new HashMap<>();
    Map<Integer, Long> ran = new HashMap<>();
    List<DeadlineQueue.Timeout> timeouts = new ArrayList<>();
    for (int i = 0; i < 2000; i++) {
      int task = i;
      long delay = Duration.ofMillis(random.nextInt(100)).toNanos();
      expected.put(task, timer.nanoTime() + delay);
      timeouts.add(queue.add(delay, () -> ran.put(task, timer.nanoTime())));
      int cancelled = Math.max(0, task - random.nextInt(50));
      timeouts.get(cancelled).cancel();
      if (!ran.containsKey(cancelled)) {
        expected.remove(cancelled);
      }
      timer.advance(Duration.ofMillis(random.nextInt(5)));
    }
    timer.advance(Duration.ofSeconds(1));

    assertThat(ran).isNotEmpty().isEqualTo(expected);
  }

  @Test
  void distantDeadlinesLeaveNoTimersBehind() {
    for (int i = 0; i < 100; i++) {
      DeadlineQueue.Timeout distant = queue.add(Duration.ofDays(365).toNanos(), () -> {});
      queue.add(Duration.ofMillis(20).toNanos(), () -> {}).cancel();
      timer.advance(Duration.ofMillis(20));
      distant.cancel();
    }
    timer.advance(Duration.ofMinutes(1));

    assertThat(timer.waiting()).isZero();
  }

  @Test
  void aDistantTaskRunsAtItsTime() {
    List<Long> ran = new ArrayList<>();
    long delay = Duration.ofHours(1).toNanos() + 1;
    queue.add(delay, () -> ran.add(timer.nanoTime()));
    timer.advance(Duration.ofHours(2));

    assertThat(ran).containsExactly(delay);
  }

  @Test
  void callsThatEndInTimeShareOneTimer() {
    for (int i = 0; i < 100; i++) {
      queue.add(Duration.ofSeconds(1).toNanos(), () -> {}).cancel();
      timer.advance(Duration.ofMillis(1));
    }

    assertThat(timer.waiting()).isEqualTo(1);
  }
}
