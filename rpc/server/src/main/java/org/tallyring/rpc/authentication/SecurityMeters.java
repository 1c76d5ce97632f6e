package org.tallyring.rpc.authentication;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** Metrics for alerts on unprotected ports and expiring certificates. */
public final class SecurityMeters {

  private static final String OPEN = "tallyring.open.access";

  private SecurityMeters() {}

  /**
   * Registers the metrics once per process, even if it hosts several servers.
   *
   * @param host the listen address
   */
  public static void register(MeterRegistry registry, ServerSecurity security, String host) {
    if (registry.find(OPEN).gauge() != null) {
      return;
    }
    boolean open = security.warning(host).isPresent();
    Gauge.builder(OPEN, () -> open ? 1 : 0)
        .description(
            "1 if a port is reachable beyond loopback without authentication or without TLS")
        .register(registry);
    if (security.certificates() != null) {
      TimeGauge.builder(
              "tallyring.certificate.left",
              security,
              TimeUnit.MILLISECONDS,
              SecurityMeters::millisToExpiry)
          .description("Time until the server's certificate expires")
          .register(registry);
    }
  }

  private static double millisToExpiry(ServerSecurity security) {
    return security
        .certificateExpiry()
        .map(end -> (double) Duration.between(Instant.now(), end).toMillis())
        .orElse(0.0);
  }
}
