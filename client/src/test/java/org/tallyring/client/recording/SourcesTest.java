package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.tallyring.client.TallyringException;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.testkit.Seed;

/** Tests that increments from a log count exactly once, despite faults and concurrent readers. */
final class SourcesTest {

  private static final int RANGES = 4;
  private static final int LENGTH = 300;
  private static final int RUNS = 40;
  private static final Fault[] FAULTS = Fault.values();

  private static SourceSection section(long... positions) {
    return new SourceSection("log", "0", positions, 1);
  }

  private static SourceSection unread() {
    long[] nothing = new long[RANGES];
    Arrays.fill(nothing, SourceSection.NOTHING);
    return section(nothing);
  }

  /** Each increment's delta is its position plus 1, so the ledgers show which were applied. */
  private static void read(Recorder recorder, SourceSection section, int position) {
    recorder.recordFrom(
        section,
        position,
        Row.of("clicks", ("key-" + position % 17).getBytes(StandardCharsets.UTF_8))
            .withDelta(position + 1));
  }

  private static List<Long> applied(RecorderHarness harness) {
    return harness.cluster.rows().stream().map(FakeLedger.Row::delta).sorted().toList();
  }

  private static List<Long> upTo(int length) {
    return LongStream.rangeClosed(1, length).boxed().toList();
  }

  @Test
  void aLogCountsOnceDespiteFaultsAndConcurrentReaders() {
    long first = Seed.get();
    for (long seed = first; seed < first + RUNS; seed++) {
      Random random = new Random(seed);
      try (RecorderHarness harness =
          new RecorderHarness(RANGES, 3, Duration.ofHours(1), 64 << 20, seed)) {
        int faultPercent = random.nextInt(40);
        harness.cluster.delays(() -> Duration.ofMillis(random.nextInt(20)));
        harness.cluster.faults(request ->
            random.nextInt(100) < faultPercent
                ? FAULTS[random.nextInt(FAULTS.length)]
                : Fault.NONE);
        // Abandoned readers keep sending what they have read, like zombie processes.
        List<Recorder> readers = new ArrayList<>(List.of(harness.recorder));
        int next = 0;
        int furthest = 0;
        while (next < LENGTH) {
          read(readers.get(readers.size() - 1), unread(), next++);
          furthest = Math.max(furthest, next);
          if (random.nextInt(50) == 0) {
            harness.advance(Duration.ofMillis(random.nextInt(60)));
          }
          if (random.nextInt(100) == 0) {
            readers.add(harness.anotherRecorder(seed + 10 + readers.size()));
            harness.loop.runAll();
            next = 0;
          }
          if (random.nextInt(100) == 0) {
            harness.cluster.move(random.nextInt(RANGES), random.nextInt(3));
          }
          if (random.nextInt(200) == 0) {
            harness.cluster.ledger(random.nextInt(RANGES)).endAllSessions();
          }
        }
        harness.cluster.faults(request -> Fault.NONE);
        harness.cluster.publish();
        harness.advance(Duration.ofMinutes(5));
        assertThat(applied(harness)).as("seed %d", seed).isEqualTo(upTo(LENGTH));
        assertThat(harness.failures).as("seed %d", seed).isEmpty();
      }
    }
  }

  @Test
  void skipsPositionsThatAreAlreadyCounted() {
    try (RecorderHarness harness = new RecorderHarness(1, 1)) {
      for (int position = 0; position < 10; position++) {
        read(harness.recorder, section(SourceSection.NOTHING), position);
      }
      harness.advance(Duration.ofSeconds(1));
      // The cluster reports no duplicate while it rejects every batch.
      harness.cluster.faults(request -> Fault.OVERLOADED);
      SourceSection half = section(9);
      for (int position = 0; position < 20; position++) {
        read(harness.recorder, half, position);
      }
      harness.advance(Duration.ofSeconds(1));
      assertThat(harness.recorder.totals().duplicate()).isEqualTo(10);

      harness.cluster.faults(request -> Fault.NONE);
      harness.advance(Duration.ofSeconds(10));
      assertThat(applied(harness)).isEqualTo(upTo(20));
    }
  }

  @Test
  void stopsAfterAnIncrementMissesItsDeadline() {
    Duration deadline = Duration.ofSeconds(10);
    try (RecorderHarness harness = new RecorderHarness(1, 1, deadline, 1 << 20, 7)) {
      harness.cluster.faults(request -> Fault.OVERLOADED);
      read(harness.recorder, unread(), 0);
      harness.advance(deadline.plusSeconds(2));
      harness.cluster.faults(request -> Fault.NONE);
      harness.advance(Duration.ofMinutes(1));
      assertThatThrownBy(() -> read(harness.recorder, unread(), 1))
          .isInstanceOfSatisfying(
              TallyringException.class,
              failure -> assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE));
      Recorder again = harness.anotherRecorder(8);
      harness.loop.runAll();
      read(again, unread(), 0);
      read(again, unread(), 1);
      harness.advance(Duration.ofSeconds(1));
      assertThat(applied(harness)).isEqualTo(upTo(2));
    }
  }

  @Test
  void skipsARejectedIncrement() {
    try (RecorderHarness harness = new RecorderHarness(1, 1)) {
      read(harness.recorder, unread(), 0);
      harness.recorder.recordFrom(
          unread(), 1, Row.of("clicks", "bad".getBytes(StandardCharsets.UTF_8)).withDelta(2));
      read(harness.recorder, unread(), 2);
      harness.advance(Duration.ofSeconds(1));
      assertThat(applied(harness)).containsExactly(1L, 3L);
      assertThat(harness.failures).hasSize(1);
    }
  }
}
