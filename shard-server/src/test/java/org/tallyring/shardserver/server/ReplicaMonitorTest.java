package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.shardserver.journal.RegisteredBookies;

final class ReplicaMonitorTest {

  private static final StoredReplicas COMPLETE =
      StoredReplicas.newBuilder().putByRange(0, 2).putByRange(1, 2).build();
  private static final StoredReplicas IN_REPAIR =
      COMPLETE.toBuilder().putByRange(1, 1).setUnderReplicatedLedgers(1).build();

  private StoredReplicas stored = COMPLETE;
  private Duration countDuration = Duration.ZERO;
  private boolean controller = true;
  private final BlockingQueue<Long> copyRates = new LinkedBlockingQueue<>();
  private boolean failing;
  private long bookieChanges;
  private long nanos;

  @AutoClose
  private final ReplicaMonitor monitor =
      new ReplicaMonitor(new FakeBookies(), 2, () -> controller, 1_000, () -> nanos);

  private final class FakeBookies implements RegisteredBookies {
    @Override
    public CompletableFuture<List<Bookie>> list() {
      return NONE.list();
    }

    @Override
    public CompletableFuture<Integer> remove(String id, boolean replace) {
      return NONE.remove(id, replace);
    }

    @Override
    public void addReplicas(long bytesPerSecond, BooleanSupplier proceed) {
      copyRates.add(bytesPerSecond);
    }

    @Override
    public long changes() {
      return bookieChanges;
    }

    @Override
    public StoredReplicas countReplicas() {
      if (failing) {
        throw new IllegalStateException("cannot read the ledger metadata");
      }
      nanos += countDuration.toNanos();
      return stored;
    }
  }

  /** Changes the stored data, and returns the number of seconds until the monitor reports it. */
  private int secondsUntilReported(StoredReplicas next) throws InterruptedException {
    stored = next;
    int seconds = 0;
    monitor.check();
    while (monitor.latest().filter(next::equals).isEmpty() && seconds < 1_000) {
      seconds++;
      nanos += Duration.ofSeconds(1).toNanos();
      monitor.check();
    }
    return seconds;
  }

  @Test
  void countsRarelyUnlessBookiesChangeOrARepairIsInProgress() throws InterruptedException {
    assertThat(secondsUntilReported(COMPLETE)).isZero();
    assertThat(secondsUntilReported(IN_REPAIR)).isEqualTo(300);
    assertThat(secondsUntilReported(COMPLETE)).isEqualTo(10);
    bookieChanges++;
    assertThat(secondsUntilReported(IN_REPAIR)).isZero();
  }

  @Test
  void countsAgainSoonWhileARangeHasNoLedger() throws InterruptedException {
    assertThat(secondsUntilReported(COMPLETE.toBuilder().removeByRange(1).build())).isZero();
    assertThat(secondsUntilReported(COMPLETE)).isEqualTo(10);
  }

  @Test
  void aSlowCountIsRepeatedLessOften() throws InterruptedException {
    countDuration = Duration.ofSeconds(3);
    assertThat(secondsUntilReported(IN_REPAIR)).isZero();
    assertThat(secondsUntilReported(COMPLETE)).isEqualTo(60);
  }

  @Test
  void onlyTheControllerReports() throws InterruptedException {
    monitor.check();
    controller = false;
    monitor.check();
    assertThat(monitor.latest()).isEmpty();

    controller = true;
    assertThat(secondsUntilReported(IN_REPAIR)).isZero();
  }

  @Test
  void countsAgainSoonAfterTheBookiesChanged() throws InterruptedException {
    bookieChanges++;
    assertThat(secondsUntilReported(COMPLETE)).isZero();
    assertThat(secondsUntilReported(IN_REPAIR)).isEqualTo(10);
  }

  @Test
  void copiesPendingBytesAtTheConfiguredRate() throws InterruptedException {
    secondsUntilReported(COMPLETE.toBuilder().setPendingBytes(7).build());

    assertThat(copyRates.take()).isEqualTo(1_000);
  }

  @Test
  void aFailedCountIsReportedUntilOneSucceeds() throws InterruptedException {
    StoredReplicas unknown = StoredReplicas.newBuilder().setCountFailed(true).build();
    failing = true;
    monitor.check();
    assertThat(monitor.latest()).contains(unknown);

    failing = false;
    assertThat(secondsUntilReported(IN_REPAIR)).isZero();

    failing = true;
    bookieChanges++;
    monitor.check();
    assertThat(monitor.latest()).contains(unknown.toBuilder().setUnderReplicatedLedgers(1).build());
  }
}
