package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.KeyFlood;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Floods a standalone cluster with more keys than fit its heap. It must stay up, count acknowledged
 * increments exactly, and recover from a crash with the same heap size.
 *
 * <p>Run by {@code -Psoak -Dit.test=FullHeapIT}, with
 *
 * <ul>
 *   <li>{@code flood.heap}: as for {@code -Xmx}; default 160m
 *   <li>{@code flood.keybytes}: the length of new keys; default 400
 *   <li>{@code flood.keys}: the number of keys to send once each; by default a million are sent
 *       repeatedly
 *   <li>{@code flood.duration}: the time limit; default 10 minutes
 * </ul>
 */
@Tag(Tier.SOAK)
final class FullHeapIT {

  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final long KEYS_PER_ROUND = 1_000_000;

  @RegisterExtension static final Processes processes = new Processes();

  private final int port = Ports.base(0, 1, 2, 3, 20);
  private final String address = "127.0.0.1:" + port;

  private TallyProcess start() {
    TallyProcess cluster =
        processes.start(
            "standalone",
            List.of(
                "-Xmx" + System.getProperty("flood.heap", "160m"), "-XX:+ExitOnOutOfMemoryError"),
            List.of(
                "standalone",
                "--data",
                processes.directory().resolve("data").toString(),
                "--port",
                Integer.toString(port)));
    cluster.awaitOutput("tallyring is ready: http://" + address, START_TIMEOUT);
    return cluster;
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void survivesMoreKeysThanFitTheHeap() {
    long once = Long.getLong("flood.keys", 0);
    TallyProcess cluster = start();
    long end =
        System.nanoTime() + Duration.parse(System.getProperty("flood.duration", "PT10M")).toNanos();
    try (KeyFlood flood = new KeyFlood(address, Integer.getInteger("flood.keybytes", 400))) {
      flood.begin();
      boolean again = true;
      while (again) {
        again = flood.send(once == 0 ? KEYS_PER_ROUND : once, end) && once == 0;
      }
      Figures.print("%d increments sent: %s", flood.sent(), flood.outcomes());
      assertThat(cluster.isAlive()).as("the process has not ended").isTrue();
      assertThat(flood.outcomes())
          .containsOnlyKeys("known applied", "new applied", "new TOO_MANY_KEYS");
      flood.assertCountsExactly();

      cluster.kill9();
      cluster = start();
      flood.begin();
      flood.assertCountsExactly();
      assertThat(cluster.isAlive()).as("the process has not ended again").isTrue();
    }
  }
}
