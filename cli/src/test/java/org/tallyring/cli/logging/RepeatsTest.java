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

  /** Returns how many earlier ones the line speaks of, or -1 if it is dropped. */
  private int heard(int second, Level level, String logger, String text, @Nullable Throwable why) {
    LoggingEvent event = new LoggingEvent("", context.getLogger(logger), level, text, why, null);
    event.setInstant(Instant.ofEpochSecond(1_800_000_000L + second));
    if (repeats.decide(event) == FilterReply.DENY) {
      return -1;
    }
    return event.getKeyValuePairs() == null ? 0 : (int) event.getKeyValuePairs().get(0).value;
  }

  private int heard(int second, String text) {
    return heard(second, Level.WARN, LIBRARY, text, null);
  }

  @Test
  void aWarningIsHeardOnceAMinuteWithTheNumberOfThoseBetween() {
    assertThat(heard(0, "Session 0x10a is closed")).isZero();
    assertThat(heard(1, "Session 0x10a is closed")).isEqualTo(-1);
    assertThat(heard(59, "Session 0x2bf7 is closed")).isEqualTo(-1);
    assertThat(heard(60, "Session 0x2bf7 is closed")).isEqualTo(2);
    assertThat(heard(61, "Session 0x2bf7 is closed")).isEqualTo(-1);
    assertThat(heard(200, "Session 0x2bf7 is closed")).isEqualTo(1);
    assertThat(heard(300, "Session 0x2bf7 is closed")).isZero();
  }

  @Test
  void whatIsDifferentIsHeard() {
    assertThat(heard(0, "one")).isZero();
    assertThat(heard(0, "other")).isZero();
    assertThat(heard(0, Level.WARN, LIBRARY, "one", new IOException("full"))).isZero();
    assertThat(heard(0, Level.WARN, "org.apache.zookeeper.Other", "one", null)).isZero();
  }

  @Test
  void ourOwnMessagesAreAlikeOnlyIfAllOfTheirTextIs() {
    assertThat(heard(0, Level.WARN, "org.tallyring.Ranges", "range 1 is lost", null)).isZero();
    assertThat(heard(0, Level.WARN, "org.tallyring.Ranges", "range 2 is lost", null)).isZero();
    assertThat(heard(0, Level.WARN, "org.tallyring.Ranges", "range 2 is lost", null)).isEqualTo(-1);
  }

  @Test
  void newsIsNeverDropped() {
    assertThat(heard(0, Level.INFO, LIBRARY, "connected", null)).isZero();
    assertThat(heard(0, Level.INFO, LIBRARY, "connected", null)).isZero();
  }

  @Test
  void aClockThatIsSetBackSilencesNothing() {
    assertThat(heard(3600, "one")).isZero();
    assertThat(heard(0, "one")).isZero();
  }

  @Test
  void oldMessagesMakeRoomForNewOnes() {
    assertThat(heard(0, "first")).isZero();
    for (int i = 0; i < 1000; i++) {
      assertThat(heard(0, Level.WARN, "org.tallyring.Ranges", "range " + i, null)).isZero();
    }
    assertThat(heard(0, "first")).isZero();
  }
}
