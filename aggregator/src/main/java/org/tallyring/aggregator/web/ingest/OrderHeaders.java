package org.tallyring.aggregator.web.ingest;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Reports the metrics of a request whose counts depend on the order of increments: gauges among its
 * values and amounts, and minimums among its subtractions. A sender may reorder all others.
 */
final class OrderHeaders {

  // Proxies limit the headers of a response to as little as 4 KiB.
  private static final Header GAUGES =
      new Header("tallyring-gauges", 32, MetricDefinition::hasLast);
  private static final Header MINIMUMS =
      new Header("tallyring-minimums", 16, MetricDefinition::hasMinimum);

  private record Header(String name, int maxMetrics, Predicate<MetricDefinition> value) {
    void set(RestRequest http, NamespaceDefinition namespace, Set<String> metrics) {
      if (!metrics.isEmpty()) {
        http.setHeader(
            name,
            namespace.getMetricsList().stream()
                .filter(metric -> metrics.contains(metric.getName()))
                .limit(maxMetrics)
                .map(metric -> metric.getName() + "=" + value.test(metric))
                .collect(Collectors.joining(",")));
      }
    }
  }

  private OrderHeaders() {}

  /**
   * Sets the headers if the definitions arrive before the response, which does not wait for them.
   */
  static void add(RestRequest http, RecordRequest request, NamespaceCache namespaces) {
    Set<String> valued = new HashSet<>();
    Set<String> subtracted = new HashSet<>();
    for (Increment increment : request.getIncrementsList()) {
      if (increment.hasValue()) {
        valued.add(increment.getMetric());
      } else if (increment.getAmountsCount() > 0) {
        increment
            .getAmountsMap()
            .forEach((metric, amount) -> {
              valued.add(metric);
              if (isNegative(amount.getInteger(), amount.getDecimal())) {
                subtracted.add(metric);
              }
            });
      } else if (isNegative(increment.getDelta(), increment.getDecimalDelta())) {
        subtracted.add(increment.getMetric());
      }
    }
    if (!valued.isEmpty() || !subtracted.isEmpty()) {
      var _ =
          namespaces
              .resolve(request.getNamespace(), "")
              .thenAccept(namespace -> {
                GAUGES.set(http, namespace, valued);
                MINIMUMS.set(http, namespace, subtracted);
              });
    }
  }

  private static boolean isNegative(long integer, String decimal) {
    return integer < 0 || decimal.startsWith("-");
  }
}
