package org.tallyring.shardserver.journal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.journal.transport.SlowBookieDetector.FRESH_NANOS;
import static org.tallyring.shardserver.journal.transport.SlowBookieDetector.MAX_CHECKS;
import static org.tallyring.shardserver.journal.transport.SlowBookieDetector.MIN_CHECKS;
import static org.tallyring.shardserver.journal.transport.SlowBookieDetector.QUARANTINE_NANOS;
import static org.tallyring.shardserver.journal.transport.SlowBookieDetector.WINDOW_NANOS;

import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;

final class SlowBookieDetectorTest {

  private static final BookieId SLOW = BookieId.parse("slow");
  private static final BookieId PEER = BookieId.parse("peer");
  private static final BookieId SPARE = BookieId.parse("spare");
  private static final List<BookieId> ENSEMBLE = List.of(SLOW, PEER);
  private static final Set<BookieId> ALL = Set.of(SLOW, PEER, SPARE);

  private final AtomicLong nanos = new AtomicLong();
  private final SlowBookieDetector detector = new SlowBookieDetector(nanos::get);

  private int checksUntilSuspect(BookieId bookie) {
    int checks = 0;
    for (; !detector.isSuspect(bookie); checks++) {
      detector.check(Set.of(bookie));
    }
    return checks;
  }

  @Test
  void aProcessIsCutOffOnceAllButOneBookieIgnoreItsProbes() {
    for (BookieId silent : List.of(SLOW, PEER)) {
      detector.probing(silent);
      detector.unreachable(silent);
    }
    assertThat(detector.isCutOff(ALL, 2)).isFalse();

    nanos.addAndGet(SlowBookieDetector.UNREACHABLE_NANOS);
    detector.probed(SPARE);
    assertThat(detector.isCutOff(ALL, 2)).isTrue();
    assertThat(detector.isCutOff(Set.of(SPARE), 2)).as("if the others have left").isFalse();
    assertThat(detector.hasReached(ALL, 2)).isFalse();

    detector.probed(PEER);
    assertThat(detector.isCutOff(ALL, 2)).isFalse();
    assertThat(detector.hasReached(ALL, 2)).isTrue();
    nanos.addAndGet(SlowBookieDetector.REACHED_NANOS);
    assertThat(detector.hasReached(ALL, 2)).isFalse();
  }

  @Test
  void threeAcknowledgementsNeedThreeBookies() {
    detector.probing(SLOW);
    detector.unreachable(SLOW);
    nanos.addAndGet(SlowBookieDetector.UNREACHABLE_NANOS);
    probeAll();
    assertThat(detector.isCutOff(ALL, 3)).isTrue();
    assertThat(detector.hasReached(ALL, 3)).isFalse();
  }

  @Test
  void oneSpareReplacesOnlyOneOfTwoFailedMembers() {
    detector.unreachable(SLOW);
    detector.unreachable(PEER);
    assertThat(detector.hasSpareFor(SLOW, ENSEMBLE, ALL)).isTrue();
    assertThat(detector.hasSpareFor(PEER, ENSEMBLE, ALL)).isFalse();
  }

  @Test
  void aLastingSuspectIsSkippedOnlyIfItIsNeitherNeededNorReplaceable() {
    List<BookieId> all = List.of(SLOW, PEER, SPARE);
    checksUntilSuspect(SLOW);
    assertThat(detector.shouldSkip(SLOW, all, 2, ALL)).isFalse();
    nanos.addAndGet(SlowBookieDetector.UNREACHABLE_NANOS);
    assertThat(detector.shouldSkip(SLOW, all, 2, ALL)).isTrue();
    assertThat(detector.shouldSkip(SLOW, all, 3, ALL)).isFalse();
    assertThat(detector.shouldSkip(SLOW, ENSEMBLE, 1, ALL)).isFalse();
  }

  private void probeAll() {
    detector.zooKeeperProbed();
    detector.probed(PEER);
    detector.probed(SPARE);
  }

  private boolean replaces() {
    return detector.shouldReplace(SLOW, ENSEMBLE, ALL);
  }

  @Test
  void aSlowFirstResponseIsNotReportedButALastingStallIs() {
    detector.responded(SLOW);
    checksUntilSuspect(SLOW);
    checksUntilSuspect(PEER);
    nanos.addAndGet(SlowBookieDetector.WARNING_DELAY_NANOS - 1);
    assertThat(detector.lastingSuspects()).isEmpty();
    nanos.incrementAndGet();
    assertThat(detector.lastingSuspects()).containsExactly(SLOW);
    detector.unreachable(PEER);
    assertThat(detector.lastingSuspects()).containsExactlyInAnyOrder(SLOW, PEER);
  }

  @Test
  void aProcessPauseCountsAsOneCheck() {
    detector.check(Set.of(SLOW));
    nanos.addAndGet(100 * WINDOW_NANOS);
    assertThat(checksUntilSuspect(SLOW)).isEqualTo(MIN_CHECKS - 1);
  }

  @Test
  void aBookieThatKeepsRespondingIsNotSuspect() {
    for (int i = 0; i < 2 * MAX_CHECKS; i++) {
      detector.check(Set.of(SLOW));
      assertThat(detector.suspects()).isEmpty();
      detector.responded(SLOW);
    }
  }

  @Test
  void falseSuspicionsRaiseTheThresholdForAWhile() {
    for (int expected : List.of(MIN_CHECKS, 16, 32, 64, MAX_CHECKS, MAX_CHECKS)) {
      assertThat(checksUntilSuspect(SLOW)).isEqualTo(expected);
      detector.responded(SLOW);
    }
    nanos.addAndGet(WINDOW_NANOS);
    assertThat(checksUntilSuspect(PEER)).isEqualTo(MAX_CHECKS);
    nanos.addAndGet(WINDOW_NANOS);
    assertThat(checksUntilSuspect(SLOW)).isEqualTo(MIN_CHECKS);
  }

  @Test
  void aTimeoutDoesNotRaiseTheThreshold() {
    checksUntilSuspect(SLOW);
    detector.unreachable(SLOW);
    detector.responded(SLOW);
    assertThat(checksUntilSuspect(PEER)).isEqualTo(MIN_CHECKS);
  }

  @Test
  void replacesOnlyASuspectAndOnlyWithASpare() {
    probeAll();
    assertThat(replaces()).isFalse();
    checksUntilSuspect(SLOW);
    assertThat(replaces()).isTrue();
    assertThat(detector.shouldReplace(SLOW, ENSEMBLE, Set.of(SLOW, PEER))).isFalse();
    assertThat(detector.shouldReplace(SLOW, List.of(SLOW, PEER, SPARE), ALL)).isFalse();
    detector.unreachable(SPARE);
    assertThat(replaces()).isFalse();
  }

  @Test
  void waitsUnlessZooKeeperAndTheSpareHaveJustResponded() {
    checksUntilSuspect(SLOW);
    detector.probed(SPARE);
    assertThat(replaces()).as("without ZooKeeper").isFalse();
    nanos.addAndGet(FRESH_NANOS);
    detector.zooKeeperProbed();
    assertThat(replaces()).as("without the spare").isFalse();
    detector.probed(SPARE);
    assertThat(replaces()).isTrue();
  }

  @Test
  void waitsWhileAnotherMemberIsStalledToo() {
    checksUntilSuspect(SLOW);
    for (int i = 0; i < MIN_CHECKS / 2; i++) {
      detector.check(Set.of(SLOW, PEER));
    }
    probeAll();
    assertThat(replaces()).isFalse();
    detector.responded(PEER);
    assertThat(replaces()).isTrue();
  }

  @Test
  void aProbeEndsASuspicionOnlyAfterTheQuarantine() {
    detector.unreachable(SLOW);
    detector.probed(SLOW);
    assertThat(detector.suspects()).containsExactly(SLOW);
    nanos.addAndGet(QUARANTINE_NANOS);
    detector.probed(SLOW);
    assertThat(detector.suspects()).isEmpty();
  }

  @Test
  void evacuatesOnlyIfEnoughHealthyBookiesExist() {
    assertThat(detector.shouldEvacuate(ENSEMBLE, ALL)).isFalse();
    detector.unreachable(SLOW);
    assertThat(detector.shouldEvacuate(ENSEMBLE, ALL)).isFalse();
    nanos.addAndGet(SlowBookieDetector.EVACUATION_DELAY_NANOS);
    assertThat(detector.shouldEvacuate(ENSEMBLE, ALL)).isTrue();
    assertThat(detector.shouldEvacuate(ENSEMBLE, Set.of(SLOW, PEER))).isFalse();
    assertThat(detector.shouldEvacuate(List.of(PEER, SPARE), ALL)).isFalse();

    detector.retain(Set.of(PEER, SPARE));
    assertThat(detector.suspects()).isEmpty();
    assertThat(detector.shouldEvacuate(ENSEMBLE, Set.of(PEER, SPARE))).isTrue();
  }

  @Test
  void aStarvedMachineStillReplacesASuspect() {
    checksUntilSuspect(PEER);
    detector.responded(PEER);
    checksUntilSuspect(SLOW);
    probeAll();
    nanos.addAndGet(FRESH_NANOS);
    for (int i = 0; i < MIN_CHECKS / 2; i++) {
      detector.check(Set.of(SLOW, PEER));
    }
    assertThat(replaces()).isTrue();
  }

  @Test
  void aLateProbeAffectsOnlyRecoveriesAndOnlyUntilAResponse() {
    detector.probing(SLOW);
    assertThat(detector.shouldAvoid(SLOW)).isFalse();
    nanos.addAndGet(2 * FRESH_NANOS);
    assertThat(detector.shouldReplaceInRecovery(SLOW, ENSEMBLE, ALL)).isTrue();
    assertThat(detector.shouldReplaceInRecovery(PEER, ENSEMBLE, ALL)).isFalse();
    assertThat(detector.shouldReplaceInRecovery(SLOW, ENSEMBLE, Set.of(SLOW, PEER))).isFalse();
    probeAll();
    assertThat(replaces()).isFalse();
    detector.unreachable(PEER);
    assertThat(detector.shouldReplaceInRecovery(SLOW, ENSEMBLE, ALL)).isFalse();
    detector.probed(SLOW);
    assertThat(detector.shouldAvoid(SLOW)).isFalse();
  }
}
