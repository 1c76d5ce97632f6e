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
        .description("Calls under way, streams among them")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.calls", calls, InFlightCalls::most)
        .description("From how many calls under way on others are refused")
        .tags(tags)
        .register(registry);
    FunctionCounter.builder("tallyring.refused.calls", calls, InFlightCalls::refused)
        .description("Calls refused because there were enough")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.connections", connections)
        .description("Open connections")
        .tags(tags)
        .register(registry);
    Gauge.builder("tallyring.max.connections", () -> mostConnections)
        .description("From how many open connections on others are closed at once")
        .tags(tags)
        .register(registry);
  }
}
