package org.tallyring.shardserver.engine.deduplication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.deduplication.EventIdTable.Verdict;

/** Compares the table with a map that never evicts and checks ticks. jqwik reports the seeds. */
class EventIdTableTest {

  private static final long HOUR = 3_600_000;
  private static final long TICK = EventIdTable.TICK_MILLIS;

  private record Event(EventId id, int slot) {}

  private record Seen(long payload, int tick) {}

  /** A reference model of the table. */
  private static final class Oracle {
    final Map<Event, Seen> seen = new HashMap<>();
    int expiredBefore;

    void advance(long nowMillis, long horizonMillis) {
      int horizonTicks = (int) -Math.floorDiv(-horizonMillis, TICK);
      expiredBefore = Math.max(expiredBefore, (int) (nowMillis / TICK) - horizonTicks);
    }

    Verdict verdict(Event event, long payload) {
      Seen last = seen.get(event);
      if (last == null || last.tick < expiredBefore) {
        return Verdict.NEW;
      }
      return last.payload == payload ? Verdict.REPEAT : Verdict.CONTRADICTION;
    }
  }

  @Property(tries = 60)
  void verdictsMatchTheModelAcrossSweepsAndRestores(@ForAll long seed) {
    Random random = new Random(seed);
    Oracle oracle = new Oracle();
    EventIds table = new EventIds();
    int ids = random.nextBoolean() ? 50 : 20_000;
    long horizon = 60_000L << random.nextInt(10);
    long now = Batches.NOON;
    for (int batch = 0; batch < 60; batch++) {
      now += random.nextInt(6) == 0 ? horizon : random.nextInt(1 + (int) (horizon / 20));
      if (random.nextInt(20) == 0) {
        // The horizon may grow, but expired ids must stay expired.
        horizon = 60_000L << random.nextInt(10);
      }
      int rows = random.nextInt(400);
      table.advance(now, horizon, rows);
      oracle.advance(now, horizon);
      for (int row = 0; row < rows; row++) {
        Event event = event(random, ids);
        long payload = random.nextInt(8) == 0 ? 2 : 1;
        Verdict expected = oracle.verdict(event, payload);
        assertThat(verdict(table, event.id, event.slot, payload, table.expiredBefore()))
            .isEqualTo(expected);
        int tick = EventIdTable.tickOf(now);
        assertThat(add(table, event.id, event.slot, payload, tick))
            .isEqualTo(expected != Verdict.REPEAT);
        if (expected != Verdict.REPEAT) {
          oracle.seen.put(event, new Seen(payload, tick));
        }
      }
      if (random.nextInt(10) == 0) {
        EventIds restored = copy(table);
        assertThat(contents(restored)).isEqualTo(contents(table));
        table = restored;
      }
    }
    Map<Event, Seen> known = new HashMap<>(oracle.seen);
    known.values().removeIf(seen -> seen.tick < oracle.expiredBefore);
    Map<Event, Seen> held = new HashMap<>();
    table
        .frozen()
        .forEach(
            true,
            (id, slot, payload, tick) -> held.put(new Event(id, slot), new Seen(payload, tick)));
    assertThat(held).isEqualTo(known);
  }

  /** Ids of all lengths from few byte values, so that some differ only in padding or key. */
  private static Event event(Random random, int ids) {
    int number = random.nextInt(ids);
    Random own = new Random(number);
    byte[] bytes = new byte[1 + own.nextInt(EventId.MAX_LENGTH)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (own.nextInt(3) - 1);
    }
    return new Event(EventId.of(ByteBuffer.wrap(bytes), 0, bytes.length), random.nextInt(3));
  }

  private static EventIds copy(EventIds table) {
    EventIds copy = new EventIds();
    copy.restoreExpiredBefore(table.expiredBefore());
    table
        .frozen()
        .forEach(
            true,
            (id, slot, payload, tick) ->
                assertThat(copy.restore(id, slot, payload, tick)).isTrue());
    return copy;
  }

  private static List<String> contents(EventIds table) {
    List<String> contents = new ArrayList<>();
    table
        .frozen()
        .forEach(
            true,
            (id, slot, payload, tick) ->
                contents.add(id + "/" + slot + "/" + payload + "/" + tick));
    return contents;
  }

  private static Verdict verdict(EventIds ids, EventId id, int slot, long payload, int expiryTick) {
    return ids.verdict(id, slot, new byte[0], payload, expiryTick, null);
  }

  private static boolean add(EventIds ids, EventId id, int slot, long payload, int tick) {
    return ids.add(id, slot, () -> new byte[0], payload, tick, null);
  }

  @Property(tries = 60)
  void iterationOrderDependsOnlyOnTheContents(@ForAll long seed) {
    Random random = new Random(seed);
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      events.add(event(random, 1_000));
    }
    EventIds forwards = new EventIds();
    events.forEach(event -> add(forwards, event.id, event.slot, 1, 5));
    EventIds backwards = new EventIds();
    for (int i = 0; i < 40_000; i++) {
      // These ids expire, leaving a larger table with a different layout.
      add(backwards, event(random, 40_000).id, 9, 1, 1);
    }
    backwards.restoreExpiredBefore(2);
    for (int i = events.size() - 1; i >= 0; i--) {
      add(backwards, events.get(i).id, events.get(i).slot, 1, 5);
    }
    assertThat(contents(backwards)).isEqualTo(contents(forwards));
  }

  @Test
  void retainsAnIdForTheHorizonAndAtMostTwoTicksMore() {
    for (long offset = 0; offset < 2 * TICK; offset += 500) {
      for (long horizon : new long[] {60_000, HOUR, 48 * HOUR}) {
        EventIds table = new EventIds();
        long accepted = Batches.NOON + offset;
        EventId id = new EventId(1, 2, 16);
        table.advance(accepted, horizon, 1);
        add(table, id, 0, 7, EventIdTable.tickOf(accepted));
        assertThat(verdict(table, id, 0, 7, table.expiredBefore(accepted + horizon, horizon)))
            .isEqualTo(Verdict.REPEAT);
        assertThat(
                verdict(
                    table, id, 0, 7, table.expiredBefore(accepted + horizon + 2 * TICK, horizon)))
            .isEqualTo(Verdict.NEW);
      }
    }
  }

  @Test
  void aLongerHorizonDoesNotReviveExpiredIds() {
    EventIds table = new EventIds();
    EventId id = new EventId(1, 2, 16);
    table.advance(Batches.NOON, 60_000, 1);
    add(table, id, 0, 7, EventIdTable.tickOf(Batches.NOON));
    table.advance(Batches.NOON + HOUR, 60_000, 0);
    table.advance(Batches.NOON + HOUR, 48 * HOUR, 0);
    assertThat(verdict(table, id, 0, 7, table.expiredBefore())).isEqualTo(Verdict.NEW);
    assertThat(add(table, id, 0, 7, EventIdTable.tickOf(Batches.NOON + HOUR))).isTrue();
  }

  @Test
  void sweepingKeepsTheSizeProportionalToUnexpiredIds() {
    EventIdTable table = new EventIdTable();
    Random random = new Random(1);
    long maxSize = 0;
    for (int batch = 0; batch < 4_000; batch++) {
      long now = Batches.NOON + batch * TICK;
      table.advance(now, 60_000, 100);
      for (int row = 0; row < 100; row++) {
        table.add(
            new EventId(random.nextLong(), random.nextLong(), 16),
            row,
            1,
            EventIdTable.tickOf(now));
      }
      maxSize = Math.max(maxSize, table.size());
    }
    // 8 or 9 ticks of 100 ids are unexpired at a time.
    assertThat(maxSize).isLessThan(2_500);
    for (int batch = 0; batch < 100; batch++) {
      table.advance(Batches.NOON + 4_100 * TICK, 60_000, 0);
    }
    assertThat(table.size()).isZero();
  }

  @Test
  void idsThatDifferInTrailingZerosAreDifferent() {
    EventIdTable table = new EventIdTable();
    for (int length = 1; length <= EventId.MAX_LENGTH; length++) {
      EventId id = EventId.of(ByteBuffer.wrap(new byte[length]), 0, length);
      assertThat(table.add(id, 0, 1, 1)).isTrue();
      assertThat(table.add(id, 0, 1, 1)).isFalse();
    }
    assertThat(table.size()).isEqualTo(EventId.MAX_LENGTH);
  }

  @Test
  void anIdRoundTripsThroughBytes() {
    Random random = new Random(1);
    for (int length = 1; length <= EventId.MAX_LENGTH; length++) {
      byte[] bytes = new byte[length + 6];
      random.nextBytes(bytes);
      assertThat(EventId.of(ByteBuffer.wrap(bytes), 3, length).bytes())
          .isEqualTo(ByteString.copyFrom(Arrays.copyOfRange(bytes, 3, 3 + length)));
    }
  }
}
