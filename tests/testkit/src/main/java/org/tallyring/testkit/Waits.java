package org.tallyring.testkit;

import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Sets how tests wait for a condition. JUnit loads it as a service. */
public final class Waits implements LauncherSessionListener {

  /** Detects a hang, and says nothing about latency. It is also the default of {@code await()}. */
  public static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final long MAX_POLL_MILLIS = 100;

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    // Most conditions hold within milliseconds. Polling the others as often would waste a core.
    Awaitility.setDefaultPollInterval(
        (polls, previous) -> Duration.ofMillis(Math.min(2L * polls, MAX_POLL_MILLIS)));
  }

  /**
   * Waits for the next hour if it is near, for a test that needs the current hour or day of another
   * process to stay the same.
   */
  public static void awaitStableHour(ZoneId zone, Duration needed) {
    Awaitility.await("the hour to turn")
        .atMost(needed.plus(TIMEOUT))
        .until(() -> ZonedDateTime.now(zone), now -> now.getHour() == now.plus(needed).getHour());
  }
}
