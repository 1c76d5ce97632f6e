package org.tallyring.shardserver.engine.deduplication;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.EventIdRunReference;

final class RunMergeTest {

  /** A day at 10,000 ids per second, in one of eight ranges. */
  private static final long IDS = 108_000_000;

  private final List<EventIdRunReference> runs = new ArrayList<>();
  private long written;

  private void flushUpTo(long total, LongSupplier headIds) {
    for (long flushed = 0; flushed < total; ) {
      long ids = headIds.getAsLong();
      flushed += ids;
      RunMerge merge = RunMerge.of(runs, ids);
      List<EventIdRunReference> inputs = runs.subList(merge.first(), runs.size());
      assertThat(merge.maxCount())
          .isEqualTo(ids + inputs.stream().mapToLong(EventIdRunReference::getCount).sum())
          .isLessThanOrEqualTo(RunMerge.MAX_IDS);
      inputs.clear();
      runs.add(
          EventIdRunReference.newBuilder()
              .setCount(Math.toIntExact(merge.maxCount()))
              .setLevel(merge.level())
              .build());
      written += merge.maxCount();
    }
  }

  @Test
  void mergesEightRunsOfALevel() {
    flushUpTo(64 + 2 * 8 + 3, () -> 1);

    assertThat(runs).extracting(EventIdRunReference::getCount).containsExactly(64, 8, 8, 1, 1, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {25_000, 100_000, 200_000, 300_000, 700_000, 2_000_000})
  void smallRunsDoNotAccumulateForAnyHeadSize(int headIds) {
    Random random = new Random(headIds);
    flushUpTo(IDS, () -> headIds + random.nextInt(headIds / 4));

    Map<Integer, Long> smallRunsByLevel =
        runs.stream()
            .filter(run -> run.getCount() <= RunMerge.MAX_IDS / 2)
            .collect(groupingBy(EventIdRunReference::getLevel, counting()));
    assertThat(smallRunsByLevel.values()).allMatch(count -> count < 8);
    assertThat(written).as("ids written").isLessThan(4 * IDS + RunMerge.MAX_IDS);
  }
}
