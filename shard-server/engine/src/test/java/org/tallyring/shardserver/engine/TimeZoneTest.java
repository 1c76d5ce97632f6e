package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.batch;
import static org.tallyring.shardserver.engine.Batches.bytes;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Windows follow the namespace's time zone, here one with a 30-minute daylight saving shift. */
class TimeZoneTest {

  private static final ZoneId ISLAND = ZoneId.of("Australia/Lord_Howe");
  private static final long START = Instant.parse("2026-03-20T00:00:00Z").toEpochMilli();

  /** The end of daylight saving time. */
  private static final long SUMMER_END = Instant.parse("2026-04-04T15:00:00Z").toEpochMilli();

  private static final long LENGTH = Duration.ofDays(30).toMillis();

  private static final Calendar CALENDAR =
      Calendar.of(
          ISLAND.getId(), new long[] {SUMMER_END}, new long[] {11 * 3_600_000, 21 * 1_800_000});

  private static final BucketWidth BUCKETS = BucketWidth.MINUTE.in(CALENDAR);

  private RangeEngine engine = new RangeEngine(0);

  private long count(Interval interval) {
    return engine.reads().count(UID, "clicks", interval, bytes("oak"));
  }

  private static String formatLocal(long time, String pattern) {
    return DateTimeFormatter.ofPattern(pattern).format(Instant.ofEpochMilli(time).atZone(ISLAND));
  }

  @Test
  void theEarliestSupportedDaySurvivesASnapshot() {
    define();
    engine.apply(batch().row("clicks", "oak", 1, WindowLevel.MIN_TIME_MILLIS).entry());
    engine = RangeEngine.restore(0, engine.snapshots().write(8_192));

    long day = BUCKETS.start(WindowLevel.DAY, WindowLevel.MIN_TIME_MILLIS);
    assertThat(count(BUCKETS.window(WindowLevel.DAY, day))).isEqualTo(1);
  }

  private void define() {
    engine.apply(
        Batches.definition(
            NamespaceDefinition.newBuilder()
                .setName(Batches.NAMESPACE)
                .setUid(UID)
                .setRevision(1)
                .setTimeZone(
                    TimeZone.newBuilder()
                        .setName(ISLAND.getId())
                        .addChangeSeconds(SUMMER_END / 1_000)
                        .addOffsetSeconds(39_600)
                        .addOffsetSeconds(37_800))));
  }

  @Test
  void windowsAndSpansFollowLocalTime() {
    define();
    Random random = new Random(7);
    long[] times = random.longs(20_000, START, START + LENGTH).sorted().toArray();
    Map<String, Long> expected = new HashMap<>();
    for (int i = 0; i < times.length; i++) {
      engine.apply(batch().row("clicks", "oak", 1, times[i]).entry());
      for (String pattern : new String[] {"uuuu-MM", "uuuu-MM-dd", "uuuu-MM-dd HH xxx"}) {
        expected.merge(formatLocal(times[i], pattern), 1L, Long::sum);
      }
      if (i % 5_000 == 0) {
        engine = RangeEngine.restore(0, engine.snapshots().write(8_192));
      }
    }

    for (long time = START; time < START + LENGTH; time = BUCKETS.end(WindowLevel.HOUR, time)) {
      long hour = BUCKETS.start(WindowLevel.HOUR, time);
      assertThat(count(BUCKETS.window(WindowLevel.HOUR, hour)))
          .as(formatLocal(time, "uuuu-MM-dd HH:mm xxx"))
          .isEqualTo(expected.getOrDefault(formatLocal(time, "uuuu-MM-dd HH xxx"), 0L));
      long day = BUCKETS.start(WindowLevel.DAY, time);
      assertThat(count(BUCKETS.window(WindowLevel.DAY, day)))
          .isEqualTo(expected.getOrDefault(formatLocal(time, "uuuu-MM-dd"), 0L));
    }
    long april = ZonedDateTime.of(LocalDate.of(2026, 4, 1).atStartOfDay(), ISLAND).toEpochSecond();
    assertThat(count(BUCKETS.window(WindowLevel.MONTH, april * 1_000)))
        .isEqualTo(expected.get("2026-04"));

    // Spans of hours add or subtract from whole days where that reads fewer buckets.
    for (int i = 0; i < 200; i++) {
      long start = BUCKETS.start(WindowLevel.HOUR, START + random.nextLong(LENGTH));
      long end = BUCKETS.end(WindowLevel.HOUR, start + random.nextLong(LENGTH));
      end = BUCKETS.start(WindowLevel.HOUR, end);
      long from = start;
      long to = end;
      long inside = Arrays.stream(times).filter(time -> time >= from && time < to).count();
      assertThat(count(new Interval(WindowLevel.HOUR, BUCKETS, start, end))).isEqualTo(inside);
    }
  }
}
