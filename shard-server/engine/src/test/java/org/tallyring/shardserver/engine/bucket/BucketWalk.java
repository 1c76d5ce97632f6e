package org.tallyring.shardserver.engine.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.StoredLayer;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/** Compares the running totals of an engine with a walk over all of its buckets. */
public final class BucketWalk {

  private BucketWalk() {}

  public static EngineState state(RangeEngine engine) {
    try {
      Field field = RangeEngine.class.getDeclaredField("state");
      field.setAccessible(true);
      return (EngineState) field.get(engine);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the engine has no state field", e);
    }
  }

  public static void check(RangeEngine engine) {
    EngineState state = state(engine);
    List<NamespaceCounts> namespaces = new ArrayList<>(state.loaded());
    state.restores.all().forEach(restore -> namespaces.add(restore.counts()));
    for (NamespaceCounts namespace : namespaces) {
      // The cutoff moves in both directions, and is not always a bucket boundary.
      long cutoff = state.time.millis() - state.increments % 7 * 1_000_000;
      for (MetricBuckets buckets : namespace.buckets()) {
        assertThat(buckets.totals()).isEqualTo(walk(buckets.unpaged(), state.history));
        checkUpTo(cutoff, buckets, state.history);
        if (buckets.running == null) {
          // A model's metrics may have too few buckets to get running totals.
          buckets.running = new RunningTotals(buckets, state.history);
          checkUpTo(cutoff, buckets, state.history);
        }
      }
      for (MetricCounts metric : namespace.metrics()) {
        LabelledCounts labelled = namespace.labelled(metric.name());
        if (labelled != null) {
          checkLimits(labelled);
        }
      }
    }
  }

  /** Assumes that the pages have room, which takes a megabyte to change. */
  private static void checkUpTo(long cutoff, MetricBuckets buckets, History history) {
    BucketTotals closed =
        walk(
            buckets.unpaged().stream().filter(each -> each.endMillis() <= cutoff).toList(),
            history);
    assertThat(buckets.flushing().freezableBytes(level -> cutoff, history))
        .isEqualTo(
            closed.freezableBytes() - (history.isPaging() ? closed.smallFreezableBytes() : 0));
    assertThat(buckets.totals(RunningTotals.Scope.PAGEABLE, level -> cutoff)).isEqualTo(closed);
  }

  private static void checkLimits(LabelledCounts labelled) {
    long[] valueBytes = {0};
    labelled.limits().forEach((day, label, values) -> valueBytes[0] += 4L * values.length);
    // The rest is 64 bytes for each day.
    assertThat((labelled.limits().bytes() - valueBytes[0]) % 64).isZero();
  }

  private static BucketTotals walk(List<BucketCounts> all, History history) {
    List<BucketCounts> small = all.stream().filter(BucketCounts::isSmall).toList();
    List<Layer> layers = all.stream().flatMap(each -> each.exact().layers().stream()).toList();
    return new BucketTotals(
        sum(all, BucketCounts::bytes),
        sum(small, BucketCounts::bytes),
        sum(all, each -> each.freezableBytes(history)),
        sum(small, each -> each.freezableBytes(history)),
        sum(layers, each -> each.reference() == null ? each.heapBytes() : 0),
        layers.stream()
            .map(Layer::reference)
            .mapToLong(stored -> stored == null ? 0 : stored.getLength())
            .sum(),
        layers.size(),
        (int) sum(layers, each -> each instanceof StoredLayer ? 0 : 1));
  }

  private static <T> long sum(List<T> all, ToLongFunction<T> size) {
    return all.stream().mapToLong(size).sum();
  }
}
