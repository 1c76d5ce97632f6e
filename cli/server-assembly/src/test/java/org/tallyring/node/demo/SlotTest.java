package org.tallyring.node.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.tallyring.client.Increment;

/** The properties of slots that keep the demo from counting any time twice. */
final class SlotTest {

  private static final long MIDNIGHT = Instant.parse("2026-03-10T00:00:00Z").getEpochSecond();
  private static final long FIRST_RUN = MIDNIGHT + 10 * Slot.HOUR + 20 * Slot.MINUTE + 30;

  /** The slots of the day at a time. */
  private static List<Slot> slots(long now) {
    List<Slot> slots = new ArrayList<>();
    for (Optional<Slot> next = Slot.next(MIDNIGHT, now);
        next.isPresent() && next.get().start() < MIDNIGHT + Slot.DAY;
        next = Slot.next(next.get().end(), now)) {
      slots.add(next.get());
    }
    return slots;
  }

  private static List<Increment> increments(Traffic traffic, Slot slot) {
    List<Increment> increments = new ArrayList<>();
    traffic.generate(slot, increments::add);
    return increments;
  }

  private static long endPosition(Slot slot) {
    return slot.firstPosition() + increments(new ShopTraffic(), slot).size();
  }

  @Test
  void slotsCoverThePastWithRisingPositions() {
    long end = MIDNIGHT;
    long position = 0;
    for (Slot slot : slots(FIRST_RUN)) {
      assertThat(slot.start()).isEqualTo(end);
      assertThat(slot.firstPosition()).isGreaterThanOrEqualTo(position);
      end = slot.end();
      position = endPosition(slot);
    }
    assertThat(end).isEqualTo(FIRST_RUN);
  }

  @Test
  void longerSlotHasLowerPositionsThanTheShorterSlotsInsideIt() {
    for (long later : new long[] {Slot.MINUTE, 3L * Slot.DAY, 40L * Slot.DAY}) {
      for (Slot longer : slots(FIRST_RUN + later)) {
        List<Slot> inside =
            slots(FIRST_RUN).stream()
                .filter(slot -> slot.start() >= longer.start() && slot.start() < longer.end())
                .filter(slot -> !slot.equals(longer))
                .toList();
        long end = endPosition(longer);
        assertThat(inside).allMatch(slot -> slot.firstPosition() >= end);
      }
    }
  }

  @Test
  void aSlotHasTheSameIncrementsInEveryRun() {
    Slot slot = new Slot(MIDNIGHT, Slot.HOUR);

    assertThat(increments(new ShopTraffic(), slot))
        .isNotEmpty()
        .isEqualTo(increments(new ShopTraffic(), slot));
    assertThat(increments(new UserTraffic(), slot))
        .isNotEmpty()
        .isEqualTo(increments(new UserTraffic(), slot));
  }
}
