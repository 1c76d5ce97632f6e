package org.tallyring.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RepeatsTest {

  private static final String LIBRARY = "org.apache.zookeeper.ClientCnxn";

  private final LoggerContext context = new LoggerContext();
  private final Repeats repeats = new Repeats();

  /** Logs a message, and returns its count of dropped duplicates, or -1 if it is dropped itself. */
  private int log(int second, Level level, String logger, String text, @Nullable Throwable cause) {
    LoggingEvent event = new LoggingEvent("", context.getLogger(logger), level, text, cause, null);
    event.setInstant(Instant.ofEpochSecond(1_800_000_000L + second));
    if (repeats.decide(event) == FilterReply.DENY) {
      return -1;
    }
    return event.getKeyValuePairs() == null ? 0 : (int) event.getKeyValuePairs().get(0).value;
  }

  private int log(int second, String text) {
    return log(second, Level.WARN, LIBRARY, text, null);
  }

  @Test
  void logsAWarningOnceAMinuteWithTheDroppedCount() {
    assertThat(log(0, "Session 0x10a is closed")).isZero();
    assertThat(log(1, "Session 0x10a is closed")).isEqualTo(-1);
    assertThat(log(59, "Session 0x2bf7 is closed")).isEqualTo(-1);
    assertThat(log(60, "Session 0x2bf7 is closed")).isEqualTo(2);
    assertThat(log(61, "Session 0x2bf7 is closed")).isEqualTo(-1);
    assertThat(log(200, "Session 0x2bf7 is closed")).isEqualTo(1);
    assertThat(log(300, "Session 0x2bf7 is closed")).isZero();
  }

  @Test
  void logsDistinctMessagesIndependently() {
    assertThat(log(0, "one")).isZero();
    assertThat(log(0, "other")).isZero();
    assertThat(log(0, Level.WARN, LIBRARY, "one", new IOException("full"))).isZero();
    assertThat(log(0, Level.WARN, "org.apache.zookeeper.Other", "one", null)).isZero();
  }

  @Test
  void tallyringMessagesAreDuplicatesOnlyIfTheirTextIsEqual() {
    assertThat(log(0, Level.WARN, "org.tallyring.Ranges", "range 1 is lost", null)).isZero();
    assertThat(log(0, Level.WARN, "org.tallyring.Ranges", "range 2 is lost", null)).isZero();
    assertThat(log(0, Level.WARN, "org.tallyring.Ranges", "range 2 is lost", null)).isEqualTo(-1);
  }

  @Test
  void neverDropsInfoMessages() {
    assertThat(log(0, Level.INFO, LIBRARY, "connected", null)).isZero();
    assertThat(log(0, Level.INFO, LIBRARY, "connected", null)).isZero();
  }

  @Test
  void logsAgainAfterTheClockIsSetBack() {
    assertThat(log(3600, "one")).isZero();
    assertThat(log(0, "one")).isZero();
  }

  @Test
  void evictsTheOldestTrackedMessage() {
    assertThat(log(0, "first")).isZero();
    for (int i = 0; i < 1000; i++) {
      assertThat(log(0, Level.WARN, "org.tallyring.Ranges", "range " + i, null)).isZero();
    }
    assertThat(log(0, "first")).isZero();
  }
}
