package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Collections2;
import com.google.common.reflect.Reflection;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.bucket.BucketWalk;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;

/** Counts the buckets that a write, its accounting and its publication visit. */
final class WriteCostTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long NOW = Batches.NOON + 30 * MINUTE;

  private long visits;

  /** Buckets with few keys move into pages, and the others into layers. */
  @ParameterizedTest
  @ValueSource(ints = {1, 70})
  void aWriteVisitsNoMoreBucketsAfterAMonthThanAfterAnHour(int keys)
      throws ReflectiveOperationException {
    long afterAnHour = visitsOfAWrite(HOUR, keys);

    assertThat(visitsOfAWrite(30 * 24 * HOUR, keys)).isLessThanOrEqualTo(afterAnHour);
  }

  private long visitsOfAWrite(long ageMillis, int keys) throws ReflectiveOperationException {
    FlushingEngine range = new FlushingEngine(1);
    if (keys == 1) {
      // Only a range that evicts namespaces has pages.
      range.engine.evictAll();
    }
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setRevision(1);
    definition.setUid(Batches.UID).setName(Batches.NAMESPACE).getLimitsBuilder().setMaxMemory(1);
    definition.addMetricsBuilder().setName(Batches.METRIC).addLabels("country");
    range.apply(FlushingEngine.withHistory(Batches.definition(definition)));
    for (long time = NOW - ageMillis; time <= NOW; time += time < NOW - HOUR ? HOUR / 2 : MINUTE) {
      range.apply(batch(time, keys).entry());
    }
    if (keys > 1) {
      range.flush();
    }
    write(range, NOW + 1);
    for (MetricBuckets buckets : BucketWalk.state(range.engine).namespace(Batches.UID).buckets()) {
      levels(buckets).replaceAll(this::counted);
    }
    visits = 0;
    write(range, NOW + 2);
    return visits;
  }

  private static void write(FlushingEngine range, long time) {
    Batches batch = batch(time, 1);
    Prefetch prefetch = range.prefetch(batch.accepted());
    range.apply(batch.entry());
    prefetch.release();
    range.engine.evict(0, 1L << 40, time);
    range.engine.history().headBytes();
    range.engine.stats().size(Batches.UID);
    range.engine.stats().usage(Batches.UID);
    range.engine.reads().publish(time, 10);
  }

  private static Batches batch(long time, int keys) {
    Batches batch = Batches.batch().acceptedAt(time);
    for (int key = 0; key < keys; key++) {
      batch.row(Batches.METRIC, "k" + key, 1, time).labels("country", "C" + key % 3);
    }
    return batch;
  }

  @SuppressWarnings("unchecked") // The field has this type.
  private static List<NavigableMap<Long, BucketCounts>> levels(MetricBuckets buckets)
      throws ReflectiveOperationException {
    Field field = MetricBuckets.class.getDeclaredField("byLevel");
    field.setAccessible(true);
    return (List<NavigableMap<Long, BucketCounts>>) field.get(buckets);
  }

  /** Counts each bucket that the map or one of its views returns. */
  @SuppressWarnings("unchecked") // The proxy returns what the map does.
  private NavigableMap<Long, BucketCounts> counted(Map<?, ?> map) {
    return Reflection.newProxy(
        NavigableMap.class,
        (proxy, method, arguments) -> {
          Object result = method.invoke(map, arguments);
          if (result instanceof Map<?, ?> view) {
            return counted(view);
          }
          if (method.getName().equals("values")) {
            return Collections2.transform((Collection<Object>) result, this::visit);
          }
          return result instanceof BucketCounts ? visit(result) : result;
        });
  }

  private Object visit(Object bucket) {
    visits++;
    return bucket;
  }
}
