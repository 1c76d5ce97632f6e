package org.tallyring.springboot;

import java.util.Map;
import org.tallyring.client.ClusterHealth;

/** Maps the cluster's health to the status and details of the Spring Boot 3 and 4 indicators. */
final class HealthDetails {

  private HealthDetails() {}

  /**
   * Whether the application should accept requests. A degraded cluster counts as up, because the
   * client buffers increments and another instance would do no better.
   */
  static boolean isUp(ClusterHealth health) {
    return health.state() != ClusterHealth.State.DOWN;
  }

  static Map<String, Object> of(ClusterHealth health) {
    return Map.of(
        "state", health.state(),
        "rangesServed", health.rangesServed(),
        "rangesTotal", health.rangesTotal(),
        "reason", health.reason());
  }
}
