package org.tallyring.aggregator.web;

import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Reports which metrics of a request's values and amounts are gauges. A sender must deliver their
 * values in order, and can send all others concurrently.
 */
final class GaugesHeader {

  /** Proxies limit the headers of a response to as little as 4 KiB. */
  private static final int MAX_METRICS = 32;

  private GaugesHeader() {}

  /**
   * Sets the header if the definitions arrive before the response, which does not wait for them.
   */
  static void add(
      ServiceRequestContext context, RecordRequest request, NamespaceDirectory namespaces) {
    Set<String> metrics = new HashSet<>();
    for (Increment increment : request.getIncrementsList()) {
      if (increment.hasValue()) {
        metrics.add(increment.getMetric());
      } else if (increment.getAmountsCount() > 0) {
        metrics.addAll(increment.getAmountsMap().keySet());
      }
    }
    if (!metrics.isEmpty()) {
      var unused =
          namespaces
              .resolve(request.getNamespace(), "")
              .thenAccept(
                  namespace ->
                      context.setAdditionalResponseHeader(
                          "tallyring-gauges", text(namespace, metrics)));
    }
  }

  private static String text(NamespaceDefinition namespace, Set<String> metrics) {
    return namespace.getMetricsList().stream()
        .filter(metric -> metrics.contains(metric.getName()))
        .limit(MAX_METRICS)
        .map(metric -> metric.getName() + "=" + metric.hasLast())
        .collect(Collectors.joining(","));
  }
}
