package org.tallyring.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.load.keys.RankStream;

/** Tests the open loop on a manual clock. */
final class SenderTest {

  private static final long SECOND = 1_000_000_000L;
  private static final long START = 5 * SECOND;

  private final ManualClock clock = new ManualClock(START);
  private final RankStream ranks = new RankStream(10, 1.0, 1);
  private final Outcomes outcomes = new Outcomes();
  private final FakeProducer producer = new FakeProducer();

  /** Acknowledges each increment after a fixed latency, and stalls on demand. */
  private final class FakeProducer implements Producer {

    private final List<Long> due = new ArrayList<>();
    private long latencyNanos = 1_000;
    private long stallAt = Long.MAX_VALUE;
    private long stallNanos;
    private int burst = 256;
    private boolean finished;

    @Override
    public int burst() {
      return burst;
    }

    @Override
    public boolean send(int metric, int rank, long dueNanos, boolean sampled) {
      if (due.size() == stallAt) {
        clock.advance(stallNanos);
      }
      due.add(dueNanos);
      clock.advance(latencyNanos);
      outcomes.acknowledgements().record(dueNanos, clock.nanoTime());
      return true;
    }

    @Override
    public void idle() {}

    @Override
    public void finish() {
      finished = true;
    }
  }

  private Sender sender(double rate) {
    LoadPlan plan =
        new LoadPlan(rate, Duration.ZERO, Duration.ofSeconds(10), 10, 1.0, 1, 1, false, 1);
    return new Sender(plan, ranks, 0, producer, new SentCounts(plan));
  }

  private Window window() {
    Window window = new Window(START, START, START + 10 * SECOND);
    outcomes.measure(window);
    return window;
  }

  @Test
  void sendsAtTheRate() {
    Sender sender = sender(1_000);

    sender.work(window(), clock);

    assertThat(producer.due).hasSize(10_000);
    for (int i = 0; i < 10_000; i++) {
      assertThat(producer.due.get(i)).isEqualTo(START + i * SECOND / 1_000);
    }
    assertThat(sender.unsent()).isZero();
    assertThat(producer.finished).isTrue();
    assertThat(outcomes.acknowledgements().millis(99)).isLessThan(1);
  }

  @Test
  void aStallAddsLatencyToEveryIncrementDueDuringIt() {
    producer.stallAt = 3_000;
    producer.stallNanos = 2 * SECOND;

    sender(1_000).work(window(), clock);

    assertThat(producer.due).hasSize(10_000);
    // 20% of the increments were due during the stall, and waited 1 s on average.
    assertThat(outcomes.acknowledgements().millis(79)).isLessThan(10);
    assertThat(outcomes.acknowledgements().millis(90)).isBetween(900.0, 1_100.0);
    assertThat(outcomes.acknowledgements().millis(99.9)).isBetween(1_900.0, 2_100.0);
  }

  @Test
  void measuresQueueingDelayUnderOverload() {
    // At 2 ms each, throughput is half the rate, and increments due after 5 s are never sent.
    producer.latencyNanos = SECOND / 500;
    Window late = new Window(START, START + 6 * SECOND, START + 10 * SECOND);
    outcomes.measure(late);

    sender(1_000).work(late, clock);

    assertThat(outcomes.acknowledgements().millis(50)).isBetween(3_000.0, 5_000.0);
  }

  @Test
  void reportsUnsentIncrements() {
    producer.stallAt = 9_000;
    producer.stallNanos = 5 * SECOND;
    Sender sender = sender(1_000);

    sender.work(window(), clock);

    assertThat(producer.due.size() + sender.unsent()).isEqualTo(10_000);
    assertThat(sender.unsent()).isBetween(700L, 1_000L);
  }

  @Test
  void sendsContinuouslyWithoutARate() {
    Sender sender = sender(0);

    sender.work(new Window(START, START, START + SECOND / 10), clock);

    // 1 µs each for 0.1 s; the last burst may overrun the window.
    assertThat(producer.due.size()).isBetween(100_000, 100_300);
    assertThat(sender.unsent()).isZero();
  }

  @Test
  void unpacedBlockingCallLatencyExcludesEarlierCalls() {
    producer.burst = 1;
    producer.latencyNanos = SECOND / 1_000;

    sender(0).work(window(), clock);

    assertThat(outcomes.acknowledgements().millis(99.9)).isBetween(0.99, 1.01);
  }

  @Test
  void aFillSendsEachKeyOnceAcrossAllSenders() {
    LoadPlan plan = new LoadPlan(0, Duration.ZERO, Duration.ofSeconds(1), 10, 1.0, 2, 3, true, 1);
    SentCounts sent = new SentCounts(plan);
    for (int i = 0; i < 3; i++) {
      new Sender(plan, ranks, i, producer, sent).fill(clock);
    }
    for (int metric = 0; metric < 2; metric++) {
      for (int rank = 0; rank < 10; rank++) {
        assertThat(sent.of(metric, rank)).isEqualTo(1);
      }
    }
  }
}
