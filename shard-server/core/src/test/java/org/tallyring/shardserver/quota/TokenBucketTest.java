package org.tallyring.shardserver.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TokenBucketTest {

  private static final long SECOND = 1_000_000_000L;

  private static boolean offer(TokenBucket bucket, long increments, long now) {
    if (bucket.waitNanos(increments, now) > 0) {
      return false;
    }
    bucket.take(increments, now);
    return true;
  }

  @Test
  void admitsAWholeBatchAndRepaysItsDebtBeforeTheNext() {
    TokenBucket bucket = new TokenBucket(100, 0);
    assertThat(offer(bucket, 350, 0)).isTrue();

    assertThat(bucket.waitNanos(1, 0)).isBetween(5 * SECOND / 2, 5 * SECOND / 2 + 10);
    assertThat(offer(bucket, 1, 5 * SECOND / 2 - 1000)).isFalse();
    assertThat(offer(bucket, 1, 5 * SECOND / 2 + 1000)).isTrue();
  }

  @Test
  void capsTheDebtOfOneBatchAtAMinute() {
    TokenBucket bucket = new TokenBucket(1, 0);
    assertThat(offer(bucket, 1_000_000_000_000L, 0)).isTrue();

    assertThat(offer(bucket, 1, 59 * SECOND)).isFalse();
    assertThat(offer(bucket, 1, 61 * SECOND)).isTrue();
  }

  /**
   * Any arrival pattern admits at most the limit per second, plus an initial burst of one second.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void noSpanHasMoreThanTheLimit(long seed) {
    Random random = new Random(seed);
    long limit = 1 + random.nextInt(10_000);
    int largest = 1 + random.nextInt((int) limit);
    TokenBucket bucket = new TokenBucket(limit, 0);
    Deque<long[]> taken = new ArrayDeque<>();
    long sum = 0;
    long now = 0;
    for (int i = 0; i < 20_000; i++) {
      now += random.nextInt(1 + (int) (SECOND / 50));
      long increments = 1 + random.nextInt(largest);
      if (offer(bucket, increments, now)) {
        taken.add(new long[] {now, increments});
        sum += increments;
      }
      while (!taken.isEmpty() && now - taken.element()[0] > 10 * SECOND) {
        sum -= taken.remove()[1];
      }
      assertThat(sum).isLessThanOrEqualTo(11 * limit + largest);
    }
  }

  /** 100 callers that honor their retry delays are rarely rejected again. */
  @Test
  void staggersRetryDelays() {
    TokenBucket bucket = new TokenBucket(1_000, 0);
    PriorityQueue<Long> comings = new PriorityQueue<>();
    for (long i = 0; i < 100; i++) {
      comings.add(i);
    }
    int taken = 0;
    int refused = 0;
    for (long now = comings.remove(); now < 20 * SECOND; now = comings.remove()) {
      long wait = bucket.waitNanos(50, now);
      if (wait == 0) {
        bucket.take(50, now);
        taken++;
        comings.add(now + 1);
      } else {
        refused++;
        comings.add(now + wait);
      }
    }
    assertThat(taken).isBetween(20 * 1_000 / 50, 21 * 1_000 / 50 + 1);
    assertThat(refused).isLessThan(3 * taken);
  }
}
