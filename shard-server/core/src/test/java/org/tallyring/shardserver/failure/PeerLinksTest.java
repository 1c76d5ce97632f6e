package org.tallyring.shardserver.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Member;

final class PeerLinksTest {

  private static final Duration TIMEOUT = Duration.ofMillis(600);
  private static final long CHECK_NANOS = TIMEOUT.toNanos() / FailureDetector.CHECKS_PER_TIMEOUT;
  private static final int CHECKS_UNTIL_WARM = 100;

  @ParameterizedTest(name = "voter id {0}: {1} checks")
  @CsvSource({"0, 5", "2, 19"})
  void theOnlyPeerMayPauseForLongerIfItIsAVoter(int voterId, int checksUntilVote) {
    Member peer = Member.newBuilder().setId("peer").setIncarnation(7).setVoterId(voterId).build();
    PeerLinks links = new PeerLinks(TIMEOUT, 0);
    links.follow(List.of(peer), List.of(peer), 0);
    long now = 0;
    for (int i = 0; i < CHECKS_UNTIL_WARM; i++) {
      now += CHECK_NANOS;
      links.link(peer).responded(now);
    }

    int checks = 0;
    while (links.votes(Set.of(), Set.of(), () -> true).isEmpty() && checks < CHECKS_UNTIL_WARM) {
      links.check(now + ++checks * CHECK_NANOS, Set.of(), Set.of());
    }

    assertThat(checks).isEqualTo(checksUntilVote);
  }
}
