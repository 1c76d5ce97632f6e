package org.tallyring.springboot;

import java.util.Map;
import org.tallyring.client.ClusterHealth;

/** What both generations of Spring Boot are told of the cluster's health. */
final class HealthDetails {

  private HealthDetails() {}

  /**
   * Whether the application is fit to take requests. It is while only a part of the cluster has to
   * wait: what it records is kept meanwhile, and another instance would fare no better.
   */
  static boolean isUp(ClusterHealth health) {
    return health.state() != ClusterHealth.State.DOWN;
  }

  /** The details for people. */
  static Map<String, Object> of(ClusterHealth health) {
    return Map.of(
        "state", health.state(),
        "rangesServed", health.rangesServed(),
        "rangesTotal", health.rangesTotal(),
        "reason", health.reason());
  }
}
