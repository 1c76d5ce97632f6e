package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReadCheckTest {

  private final ReadCheck check = new ReadCheck(2);

  @Test
  void acceptsACountBetweenAcknowledgedAndSent() {
    check.sending(1, 5);
    check.acknowledged(1, 3);
    long atLeast = check.atLeast(1);
    check.acknowledged(1, 2);

    check.verify("k", 1, atLeast, 3);
    check.verify("k", 1, atLeast, 5);

    assertThat(check.stale()).isZero();
    assertThat(check.descriptions()).isEmpty();
  }

  @Test
  void aCountBelowTheAcknowledgedSumIsStale() {
    check.sending(0, 5);
    check.acknowledged(0, 5);

    check.verify("k at shard-1", 0, check.atLeast(0), 4);

    assertThat(check.stale()).isOne();
    assertThat(check.descriptions()).containsExactly("read of k at shard-1: 4 (expected: 5..5)");
  }

  @Test
  void aCountAboveTheSentSumIsWrongButNotStale() {
    check.verify("k", 0, 0, 1);

    assertThat(check.stale()).isZero();
    assertThat(check.descriptions()).containsExactly("read of k: 1 (expected: 0..0)");
  }
}
