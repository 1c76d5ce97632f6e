package org.tallyring.access;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.function.Supplier;

/** How much a server has under way, beside how much it takes. */
public final class LoadMeters {

  private LoadMeters() {}

  /**
   * Shows them.
   *
   * @param server its name, since a process may have several
   * @param connections how many are open
   */
  public static void register(
      MeterRegistry registry,
      String server,
      ServerLimits limits,
      InFlightCalls calls,
      Supplier<Number> connections) {
    Tags tags = Tags.of("server", server);
    int mostConnections = limits.mostConnections();
    Gauge.builder("tallyring.calls", calls, InFlightCalls::open)
        .description("Calls in flight, including streams")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.calls", calls, InFlightCalls::most)
        .description("Limit on calls in flight, above which calls are rejected")
        .tags(tags)
        .register(registry);
    FunctionCounter.builder("tallyring.refused.calls", calls, InFlightCalls::refused)
        .description("Calls rejected because of the limit on calls in flight")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.connections", connections)
        .description("Open connections")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.connections", () -> mostConnections)
        .description("Limit on open connections, above which new ones are closed")
        .tags(tags)
        .register(registry);
  }
}
