package org.tallyring.rpc.overload;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.function.Supplier;

/** Metrics for a server's calls in flight and connections, and for their limits. */
public final class LoadMeters {

  private LoadMeters() {}

  /**
   * Registers the metrics.
   *
   * @param server the value of the {@code server} tag, because a process may host several servers
   * @param connections supplies the number of open connections
   */
  public static void register(
      MeterRegistry registry,
      String server,
      ServerLimits limits,
      InFlightCalls calls,
      Supplier<Number> connections) {
    Tags tags = Tags.of("server", server);
    int maxConnections = limits.maxConnections();
    Gauge.builder("tallyring.calls", calls, InFlightCalls::open)
        .description("Calls in flight, including streams")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.calls", calls, InFlightCalls::limit)
        .description("Limit on calls in flight, above which calls are rejected")
        .tags(tags)
        .register(registry);
    FunctionCounter.builder("tallyring.refused.calls", calls, InFlightCalls::rejected)
        .description("Calls rejected because of the limit on calls in flight")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.connections", connections)
        .description("Open connections")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.connections", () -> maxConnections)
        .description("Limit on open connections, above which new ones are closed")
        .tags(tags)
        .register(registry);
  }
}
