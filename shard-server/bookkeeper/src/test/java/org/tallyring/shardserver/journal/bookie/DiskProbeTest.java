package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class DiskProbeTest {

  private long nanos;
  private long syncMillis;
  private Optional<String> duringSync = Optional.empty();
  @AutoClose private final DiskProbe probe = new DiskProbe(this::sync, () -> nanos);

  private void sync() {
    nanos += TimeUnit.MILLISECONDS.toNanos(syncMillis);
    duringSync = probe.problem();
  }

  private Optional<String> after(long... millis) {
    for (long each : millis) {
      syncMillis = each;
      probe.run();
    }
    return probe.problem();
  }

  @Test
  void onlyConsecutiveSlowSyncsAreReported() {
    assertThat(after(2_000, 150, 1_200, 1_200)).isEmpty();
    assertThat(after(1_200)).contains("the disk is slow: an fsync takes 1.2 s");
    assertThat(probe.latencySeconds()).isEqualTo(1.2);
    assertThat(after(5)).isEmpty();
  }

  @Test
  void aHangIsReportedBeforeTheSyncReturns() {
    after(4_000);

    assertThat(duringSync).contains("the disk hangs: an fsync has not returned for 4.0 s");
  }
}
