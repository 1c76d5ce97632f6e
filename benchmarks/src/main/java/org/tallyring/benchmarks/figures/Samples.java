package org.tallyring.benchmarks.figures;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The samples of one layout and of its Redis counterpart. */
final class Samples {

  final ListMultimap<Load, Sample> tallyring = ArrayListMultimap.create();
  final ListMultimap<Load, Sample> redis = ArrayListMultimap.create();

  Figure.Comparison select(Load workload, Function<Sample, @Nullable Double> value) {
    return new Figure.Comparison(
        values(tallyring.get(workload), value), values(redis.get(workload), value));
  }

  private static List<Double> values(
      List<Sample> samples, Function<Sample, @Nullable Double> value) {
    return samples.stream().map(value).filter(Objects::nonNull).toList();
  }

  boolean areValid() {
    return Stream.concat(tallyring.values().stream(), redis.values().stream())
        .allMatch(sample -> sample.failures() == 0 && sample.perSecond() > 0);
  }
}
