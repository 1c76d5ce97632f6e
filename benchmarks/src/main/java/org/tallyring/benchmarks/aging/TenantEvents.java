package org.tallyring.benchmarks.aging;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Generates the events of active tenants. They depend only on the tenant and the hour, so expected
 * counts are regenerated instead of stored. Hours are numbered from 1970.
 */
final class TenantEvents {

  static final long HOUR_MILLIS = 3_600_000;
  static final int PER_HOUR = 24;
  static final List<String> METRICS = List.of("views", "clicks", "orders");
  static final int LABELLED_METRIC = 0;
  static final String LABEL = "country";
  static final List<String> COUNTRIES = List.of("BR", "DE", "IN", "JP", "US");

  /** Sorted, as a ranking sorts equal counts. */
  static final List<ByteString> KEYS =
      IntStream.range(10, 60).mapToObj(key -> ByteString.copyFromUtf8("product-" + key)).toList();

  private static final int SPACING_MILLIS = (int) (HOUR_MILLIS / PER_HOUR);

  /** Receives an event as indexes into the lists above. Its time is unique within its tenant. */
  interface Sink {
    void accept(int metric, int key, int country, long timeMillis);
  }

  private TenantEvents() {}

  static String name(int tenant) {
    return "tenant-" + tenant;
  }

  static NamespaceDefinition definition(int tenant) {
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(name(tenant));
    METRICS.forEach(metric -> definition.addMetricsBuilder().setName(metric));
    definition.getMetricsBuilder(LABELLED_METRIC).addLabels(LABEL);
    return definition.build();
  }

  /** Generates the hours {@code [from, to)}. Uniform choices fill the most buckets and cells. */
  static void generate(int tenant, int from, int to, Sink sink) {
    for (int hour = from; hour < to; hour++) {
      SplittableRandom random = new SplittableRandom(((long) tenant << 32) + hour);
      for (long i = 0; i < PER_HOUR; i++) {
        sink.accept(
            random.nextInt(METRICS.size()),
            random.nextInt(KEYS.size()),
            random.nextInt(COUNTRIES.size()),
            hour * HOUR_MILLIS + i * SPACING_MILLIS + random.nextInt(SPACING_MILLIS));
      }
    }
  }
}
