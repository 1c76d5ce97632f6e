package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SessionLeaseTest {

  private long now = Long.MAX_VALUE - Duration.ofSeconds(1).toNanos();
  private int timeoutMillis = 8_000;
  private final SessionLease lease = new SessionLease(() -> now, () -> timeoutMillis);

  private void advance(Duration time) {
    now += time.toNanos();
  }

  @Test
  void theLeaseRunsFromWhenTheProbeWasSent() {
    assertThat(lease.holds()).isTrue();
    long sent = now;
    advance(Duration.ofSeconds(2));
    lease.proven(sent);
    advance(Duration.ofMillis(4_999));
    assertThat(lease.holds()).isTrue();

    advance(Duration.ofMillis(1));

    assertThat(lease.holds()).isFalse();
  }

  @Test
  void theLeaseExpiresDuringAProcessPause() {
    lease.proven(now);
    advance(Duration.ofSeconds(40));
    assertThat(lease.holds()).isFalse();

    lease.proven(now);

    assertThat(lease.holds()).isTrue();
  }

  @Test
  void aLateResponseDoesNotShortenTheLease() {
    long early = now;
    advance(Duration.ofSeconds(1));
    lease.proven(now);
    lease.proven(early);
    advance(Duration.ofMillis(6_999));

    assertThat(lease.holds()).isTrue();
  }

  @Test
  void theLeaseStaysInvalidForOneDurationAfterALostSession() {
    lease.lost();
    advance(Duration.ofMillis(6_999));
    lease.proven(now);
    assertThat(lease.holds()).isFalse();

    advance(Duration.ofMillis(1));

    assertThat(lease.holds()).isTrue();
  }

  /** Simulates a probe through a follower, with a 500 ms round trip. */
  private void probe() {
    long sent = now;
    advance(Duration.ofMillis(500));
    lease.provenThroughFollower(sent);
  }

  @Test
  void aFollowerResponseConfirmsOnlyProbesAQuarterTimeoutOlder() {
    advance(Duration.ofSeconds(10));
    probe();
    advance(Duration.ofMillis(1_999));
    probe();
    assertThat(lease.holds()).as("the leader may not have heard of the first").isFalse();
    probe();

    assertThat(lease.holds()).isTrue();
    // The first probe was sent 3,499 ms ago.
    advance(Duration.ofMillis(3_500));
    assertThat(lease.holds()).isTrue();
    advance(Duration.ofMillis(1));
    assertThat(lease.holds()).isFalse();
  }

  @Test
  void oneFollowerResponseAfterAPauseDoesNotRenewTheLease() {
    probe();
    advance(Duration.ofMillis(7_500));
    probe();

    assertThat(lease.holds()).isFalse();
  }

  @Test
  void theLeaseDurationFollowsTheNegotiatedTimeout() {
    advance(Duration.ofSeconds(1));
    timeoutMillis = 1_000;
    assertThat(lease.holds()).isFalse();

    timeoutMillis = 2_000;

    assertThat(lease.holds()).isTrue();
  }
}
