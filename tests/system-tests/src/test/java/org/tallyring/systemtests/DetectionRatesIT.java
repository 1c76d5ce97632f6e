package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.IncidentTracker;
import org.tallyring.query.usual.UsualRule;
import org.tallyring.query.usual.WindowCounts;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Plants losses in two years of bike rentals, and prints the tables of accuracy.md. */
@Tag(Tier.SOAK)
final class DetectionRatesIT {

  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final long START = Instant.parse("2011-01-01T00:00:00Z").toEpochMilli();
  private static final int DAYS = 731;
  private static final int FIRST_DAY = 63;
  private static final int DECLINE_DAYS = 14;

  /** A loss is found if the rule fires within this time after it is complete. */
  private static final int GRACE_DAYS = 7;

  private static final int FOLLOWED_DAYS = 49;

  /**
   * An incident of one run.
   *
   * @param endMillis {@link Long#MAX_VALUE} if it is still open
   */
  private record Episode(long firedMillis, long endMillis, boolean recovered) {}

  /** The rentals with a loss that grows evenly from a time on, and then lasts. */
  private static final class Planted implements WindowCounts {
    private final long[] sums = new long[24 * DAYS + 1];
    private long levelFromMillis = START;

    Planted(long[] hours, long fromMillis, double loss, long rampMillis) {
      for (int i = 0; i < hours.length; i++) {
        double progress = (double) (START + (i + 1) * HOUR - fromMillis) / rampMillis;
        sums[i + 1] =
            sums[i] + Math.round(hours[i] * (1 - loss * Math.max(0, Math.min(1, progress))));
      }
    }

    @Override
    public long historyFromMillis(Interval window) {
      long retention = window.level() == WindowLevel.HOUR ? 40 * DAY : 400 * DAY;
      return Math.max(levelFromMillis, window.endMillis() - retention);
    }

    @Override
    public boolean retains(Interval window) {
      return window.startMillis() >= START;
    }

    @Override
    public long count(Interval window) {
      return sums[(int) ((window.endMillis() - START) / HOUR)]
          - sums[(int) ((window.startMillis() - START) / HOUR)];
    }

    @Override
    public double variance(Interval window) {
      return 0;
    }

    @Override
    public double atMost(Interval window) {
      return (double) count(window);
    }
  }

  private static long[] rentals() throws IOException {
    PublicDataSet.assumePresent();
    long[] hours = new long[24 * DAYS];
    DateTimeFormatter date = DateTimeFormatter.ofPattern("M/d/yy", Locale.ROOT);
    try (InputStream in =
        new GZIPInputStream(
            Files.newInputStream(BuildPaths.data().resolve("bike-sharing/hour.csv.gz")))) {
      for (String line :
          new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().skip(1).toList()) {
        String[] row = line.split(",", -1);
        long day = LocalDate.parse(row[1], date).toEpochDay() - START / DAY;
        hours[(int) (24 * day) + Integer.parseInt(row[5])] = Long.parseLong(row[16]);
      }
    }
    return hours;
  }

  /** Follows a rule from a day on, while a test of the time and the incidents so far passes. */
  private static List<Episode> run(
      UsualRule rule,
      WindowLevel level,
      Planted counts,
      int day,
      BiPredicate<Long, List<Episode>> continues) {
    List<Episode> episodes = new ArrayList<>();
    Incident open = null;
    long recoveredMillis = 0;
    for (Interval window = Interval.window(level, START + day * DAY);
        window.endMillis() <= START + DAYS * DAY && continues.test(window.endMillis(), episodes);
        window = window.bucket(window.endMillis())) {
      if (open == null) {
        open = rule.begin(counts, window, recoveredMillis);
        if (open != null) {
          episodes.add(new Episode(window.endMillis(), Long.MAX_VALUE, false));
        }
        continue;
      }
      IncidentChange change = IncidentTracker.advance(rule, counts, open, window);
      open = change.hasAlert() ? null : change.getAdded();
      if (change.hasAlert()) {
        boolean recovered = change.getAlert().getRecovered();
        long firedMillis = episodes.remove(episodes.size() - 1).firedMillis;
        episodes.add(new Episode(firedMillis, window.endMillis(), recovered));
        recoveredMillis = window.endMillis();
        counts.levelFromMillis =
            recovered ? counts.levelFromMillis : change.getAdded().getStartMillis();
      }
    }
    return episodes;
  }

  /** The first incident that is open in the week after a loss is complete. */
  private static Optional<Episode> found(List<Episode> episodes, long completeMillis) {
    return episodes.stream()
        .filter(each ->
            each.endMillis > completeMillis
                && each.firedMillis <= completeMillis + GRACE_DAYS * DAY)
        .findFirst();
  }

  /** Prints a row of the table, and returns the percentage of the losses that were found. */
  private static long plant(
      UsualRule rule, WindowLevel level, long[] hours, int loss, int rampDays) {
    List<Double> delays = new ArrayList<>();
    int runs = 0;
    int recovered = 0;
    int repeated = 0;
    for (int day = FIRST_DAY;
        day + FOLLOWED_DAYS <= DAYS;
        day += level == WindowLevel.DAY ? 5 : 25, runs++) {
      long from = START + day * DAY;
      long complete = from + rampDays * DAY;
      List<Episode> episodes =
          run(
              rule,
              level,
              new Planted(hours, from, loss / 100.0, Math.max(1, rampDays * DAY)),
              day,
              (now, soFar) ->
                  now - GRACE_DAYS * DAY
                      <= found(soFar, complete).map(Episode::endMillis).orElse(complete));
      Episode first = found(episodes, complete).orElse(null);
      if (first != null) {
        delays.add((double) (first.firedMillis - from) / DAY);
        recovered += first.recovered ? 1 : 0;
        repeated += episodes.indexOf(first) < episodes.size() - 1 ? 1 : 0;
      }
    }
    delays.sort(null);
    long percent = Math.round(100.0 * delays.size() / runs);
    System.out.printf(
        Locale.ROOT,
        "| %d%% | %s | %d%% | %.1f | %d%% | %d%% | of %d%n",
        loss,
        rampDays == 0 ? "sudden" : "gradual",
        percent,
        delays.isEmpty() ? Double.NaN : delays.get(delays.size() / 2),
        Math.round(100.0 * recovered / runs),
        Math.round(100.0 * repeated / runs),
        runs);
    return percent;
  }

  @ParameterizedTest
  @CsvSource({"DAY, false", "DAY, true", "HOUR, false", "HOUR, true"})
  void findsPlantedLosses(WindowLevel level, boolean percent) throws IOException {
    ThresholdRule.Builder definition = ThresholdRule.newBuilder().setTotal(true);
    UsualRule rule =
        new UsualRule(
            (percent ? definition.setBelowPercent(40) : definition.setBelowUsual(4)).build(),
            1,
            /* format6= */ false);
    long[] hours = rentals();
    List<Episode> real =
        run(rule, level, new Planted(hours, START, 0, 1), FIRST_DAY, (now, soFar) -> true);
    System.out.printf(
        "%d alerts without a planted loss: %s%n",
        real.size(),
        real.stream()
            .limit(15)
            .map(each -> LocalDate.ofEpochDay((each.firedMillis - 1) / DAY))
            .toList());
    System.out.println("| loss | onset | found | delay, days | false recovery | second alert |");
    for (int rampDays : new int[] {0, DECLINE_DAYS}) {
      for (int loss : rampDays == 0 ? new int[] {50, 80, 100} : new int[] {50, 80, 85, 100}) {
        assertThat(plant(rule, level, hours, loss, rampDays))
            .as("a loss of %d%% over %d days", loss, rampDays)
            .isGreaterThanOrEqualTo(loss == 100 ? 100 : loss >= 80 ? 95 : 50);
      }
    }
  }
}
