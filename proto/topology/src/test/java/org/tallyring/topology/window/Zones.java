package org.tallyring.topology.window;

import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.List;

/** Builds calendars from the JVM's time zone rules. */
final class Zones {

  private static final Instant END = Instant.parse("2100-01-01T00:00:00Z");

  private Zones() {}

  static Calendar calendar(String zone) {
    ZoneRules rules = ZoneId.of(zone).getRules();
    List<ZoneOffsetTransition> transitions = new ArrayList<>();
    ZoneOffsetTransition next = rules.nextTransition(Instant.MIN);
    while (next != null && next.getInstant().isBefore(END)) {
      transitions.add(next);
      next = rules.nextTransition(next.getInstant());
    }
    long[] offsets = new long[transitions.size() + 1];
    offsets[0] = rules.getOffset(Instant.MIN).getTotalSeconds() * 1_000L;
    for (int i = 0; i < transitions.size(); i++) {
      offsets[i + 1] = transitions.get(i).getOffsetAfter().getTotalSeconds() * 1_000L;
    }
    return Calendar.of(
        zone,
        transitions.stream().mapToLong(each -> each.getInstant().toEpochMilli()).toArray(),
        offsets);
  }
}
