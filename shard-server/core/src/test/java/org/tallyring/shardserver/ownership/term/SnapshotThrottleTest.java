package org.tallyring.shardserver.ownership.term;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.testkit.ManualScheduler;

/** Tests turns and pauses with simulated serialization times. */
final class SnapshotThrottleTest {

  private final ManualScheduler writer = new ManualScheduler();
  private long nanos = Long.MAX_VALUE - 1000;
  private long writing;
  private final SnapshotThrottle turns =
      new SnapshotThrottle(writer, this::time, StateMemory.ofProcess());

  /** Each clock read advances the time by this much. */
  private long time() {
    long now = nanos;
    nanos += writing;
    return now;
  }

  private static CapturedSnapshot cut() {
    return new RangeEngine(0).snapshots().capture(1 << 20);
  }

  private void writeFor(long millis) {
    assertThat(turns.take()).isTrue();
    turns.write(SnapshotThrottleTest::cut);
    writing = TimeUnit.MILLISECONDS.toNanos(millis);
    writer.runAll();
    // The clock was read twice: at the start and at the end.
    nanos -= writing;
    writing = 0;
  }

  private void pass(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Test
  void writesOneSnapshotAtATime() {
    assertThat(turns.take()).isTrue();
    assertThat(turns.take()).isFalse();
    turns.write(SnapshotThrottleTest::cut);
    assertThat(turns.take()).as("not written yet").isFalse();
    writer.runAll();
    assertThat(turns.take()).isTrue();
  }

  @Test
  void theFlushOfARangeThatRejectsWritesGoesFirst() {
    List<String> order = new ArrayList<>();
    Runnable hot = () -> order.add("hot");
    assertThat(turns.take()).isTrue();
    turns.queue(() -> order.add("first"));
    turns.queue(() -> order.add("second"));
    turns.queue(hot);
    turns.prioritize(hot);
    turns.prioritize(hot);
    for (int i = 0; i < 4; i++) {
      turns.pass();
    }
    assertThat(order).containsExactly("hot", "first", "second");
  }

  @Test
  void pausesForTwentyTimesTheSerializationTime() {
    writeFor(40);
    pass(799);
    assertThat(turns.take()).isFalse();
    pass(1);
    assertThat(turns.take()).isTrue();
  }

  @Test
  void pausesForAtMostOneSecond() {
    writeFor(5_000);
    pass(999);
    assertThat(turns.take()).isFalse();
    pass(1);
    assertThat(turns.take()).isTrue();
  }

  @Test
  void aFailedCaptureEndsTheTurn() {
    assertThat(turns.take()).isTrue();
    assertThatThrownBy(() ->
            turns.write(() -> {
              throw new IllegalStateException("planted");
            }))
        .hasMessage("planted");
    assertThat(turns.take()).isTrue();
  }
}
