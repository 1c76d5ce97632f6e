package org.tallyring.shardserver.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.v1.NamespaceLimits;

/** Tests shards that enforce a shared limit. */
final class NamespaceQuotaTest {

  private static final long SECOND = 1_000_000_000L;
  private static final int STEPS = 100;

  private long now;

  private static double[] shares(double limit, long... asked) {
    return IntStream.range(0, asked.length)
        .mapToDouble(own ->
            QuotaShares.of(
                limit,
                asked[own],
                IntStream.range(0, asked.length)
                    .filter(other -> other != own)
                    .mapToLong(other -> asked[other])
                    .sum(),
                asked.length))
        .toArray();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void sharesSumToTheLimitAndCoverDemandWithinIt(long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < 200; i++) {
      double limit = 1 + random.nextInt(100_000);
      long[] asked = random.longs(1 + random.nextInt(20), 0, 10_000).toArray();
      double[] shares = shares(limit, asked);

      double sum = IntStream.range(0, shares.length).mapToDouble(each -> shares[each]).sum();
      assertThat(sum).isCloseTo(limit, within(1e-6 * limit));
      long all = IntStream.range(0, asked.length).mapToLong(each -> asked[each]).sum();
      for (int each = 0; each < asked.length; each++) {
        assertThat(shares[each]).isPositive();
        if (all <= limit * 0.99) {
          assertThat(shares[each]).isGreaterThanOrEqualTo(asked[each]);
        }
      }
    }
  }

  private void tell(List<NamespaceQuota> shards) {
    for (NamespaceQuota shard : shards) {
      NamespaceUse.Builder others = NamespaceUse.newBuilder();
      for (NamespaceQuota other : shards) {
        if (!other.equals(shard)) {
          NamespaceUse use = other.use().build();
          others
              .setRate(others.getRate() + use.getRate())
              .setDebt(others.getDebt() + use.getDebt())
              .setWatchers(others.getWatchers() + use.getWatchers())
              .setBytesInFlight(others.getBytesInFlight() + use.getBytesInFlight());
        }
      }
      shard.divideAmong(shards.size());
      shard.setPeerUsage(others.build());
    }
  }

  /**
   * Offers increments for some seconds, nearly all to one hot shard that changes every 5 s, and
   * returns the number admitted.
   */
  private long offer(int shardCount, NamespaceLimits limits, int perSecond, int seconds) {
    now = 0;
    List<NamespaceQuota> shards = new ArrayList<>();
    for (int i = 0; i < shardCount; i++) {
      shards.add(new NamespaceQuota(() -> now, () -> {}));
    }
    long taken = 0;
    for (int second = 0; second < seconds; second++) {
      for (int step = 0; step < STEPS; step++) {
        now += SECOND / STEPS;
        NamespaceQuota asked =
            shards.get(step % 20 == 0 ? step % shardCount : second / 5 % shardCount);
        if (asked.waitNanos(limits, perSecond / STEPS) == 0) {
          asked.take(limits, perSecond / STEPS);
          taken += perSecond / STEPS;
        }
      }
      tell(shards);
    }
    return taken;
  }

  @Test
  void aLimitHoldsForAllShardsTogetherWhereverTheLoadGoes() {
    NamespaceLimits limits = NamespaceLimits.newBuilder().setMaxRate(10_000).build();

    // What each of them has left from before is a second of the limit.
    assertThat(offer(3, limits, 100_000, 60)).isBetween(55 * 10_000L, (60 + 3) * 10_000L + 3_000);
    assertThat(offer(1, limits, 100_000, 60)).isBetween(60 * 10_000L, 61 * 10_000L + 1_000);
  }

  @Test
  void neverRejectsTrafficWithinTheLimitWhenLoadShifts() {
    NamespaceLimits limits = NamespaceLimits.newBuilder().setMaxRate(10_000).build();

    assertThat(offer(3, limits, 9_500, 60)).isEqualTo(60 * 9_500L);
  }

  /** 20 batches of 500 rows at 400/s take 25 s. Producers send nothing while they wait. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void largeBatchesWaitNoLongerThanTheLimitRequires(long seed) {
    NamespaceLimits limits = NamespaceLimits.newBuilder().setMaxRate(400).build();
    Random random = new Random(seed);
    List<NamespaceQuota> shards =
        IntStream.range(0, 3).mapToObj(i -> new NamespaceQuota(() -> now, () -> {})).toList();
    int[] shardOf = random.ints(20, 0, 3).toArray();
    long[] dueNanos = new long[shardOf.length];
    int waiting = shardOf.length;
    for (int step = 0; waiting > 0; step++, now += SECOND / STEPS) {
      if (step % STEPS == 0) {
        tell(shards);
      }
      for (int batch = 0; batch < shardOf.length; batch++) {
        if (dueNanos[batch] <= now) {
          long wait = shards.get(shardOf[batch]).waitNanos(limits, 500);
          dueNanos[batch] = wait == 0 ? Long.MAX_VALUE : now + wait;
          if (wait == 0) {
            shards.get(shardOf[batch]).take(limits, 500);
            waiting--;
          }
        }
      }
    }

    assertThat(now / SECOND).isBetween(15L, 32L);
  }

  @Test
  void keysOfOtherShardsAndRangesCount() {
    NamespaceLimits limits = NamespaceLimits.newBuilder().setMaxKeys(10).build();
    NamespaceQuota quota = new NamespaceQuota(() -> now, () -> {});
    Object range = new Object();
    quota.setPeerUsage(NamespaceUse.newBuilder().setKeys(3).build());
    quota.holdKeys(new Object(), 2);

    assertThat(quota.takeKeys(limits, range, 0, 4)).isEqualTo(5);
    assertThat(quota.takeKeys(limits, range, 4, 2)).isEqualTo(1);
    assertThat(quota.takeKeys(limits, range, 4, 1)).isEqualTo(1);
    assertThat(quota.takeKeys(limits, range, 5, 1)).isZero();
    quota.release(range);
    assertThat(quota.takeKeys(limits, range, 0, 1)).isEqualTo(5);
  }
}
