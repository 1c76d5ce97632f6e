package org.tallyring.node.demo;

import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.Consumer;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.Namespaces;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;

/** Defines the demo's namespaces, metrics and threshold rules. Idempotent. */
final class DemoSchema {

  static final String SHOP = "default";

  /** The web UI marks the data as generated if this namespace exists. */
  static final String USERS = "demo-users";

  /** A share of a day's views that the product that takes off reaches, and others seldom do. */
  private static final double TAKING_OFF_SHARE = 0.11;

  private static final int THRESHOLD_ROUNDING = 10_000;

  private DemoSchema() {}

  static void define(Namespaces namespaces, Consumer<SetThresholdRequest> setThreshold) {
    for (String metric : List.of(ShopTraffic.CLICKS, ShopTraffic.VIEWS, ShopTraffic.PURCHASES)) {
      defineMetric(namespaces, SHOP, metric, 0);
    }
    defineMetric(namespaces, SHOP, ShopTraffic.REVENUE, 2);
    createUnlessDefined(() -> namespaces.create(USERS, UserTraffic.STEPS));
    UserTraffic.STEPS.forEach(step -> defineMetric(namespaces, USERS, step, 0));
    setThreshold.accept(
        SetThresholdRequest.newBuilder()
            .setNamespace(SHOP)
            .setRule(
                ThresholdRule.newBuilder()
                    .setName("outage")
                    .setMetric(ShopTraffic.CLICKS)
                    .setWindow(Window.WINDOW_DAY)
                    .setTotal(true)
                    .setBelowUsual(4))
            .build());
    double limit =
        TAKING_OFF_SHARE * ShopTraffic.viewsPerDay(LocalDate.now(ZoneOffset.UTC).toEpochDay());
    setThreshold.accept(
        SetThresholdRequest.newBuilder()
            .setNamespace(SHOP)
            .setRule(
                ThresholdRule.newBuilder()
                    .setName("taking-off")
                    .setMetric(ShopTraffic.VIEWS)
                    .setWindow(Window.WINDOW_DAY)
                    .setLimit(Math.round(limit / THRESHOLD_ROUNDING) * THRESHOLD_ROUNDING))
            .build());
  }

  /** A metric may already exist without labels, such as {@code clicks}. */
  private static void defineMetric(
      Namespaces namespaces, String namespace, String metric, int scale) {
    MetricOptions options =
        MetricOptions.defaults().labels(Audience.COUNTRY, Audience.DEVICE).scale(scale);
    if (!createUnlessDefined(() -> namespaces.createMetric(namespace, metric, options))) {
      namespaces.addLabel(namespace, metric, Audience.COUNTRY);
      namespaces.addLabel(namespace, metric, Audience.DEVICE);
    }
  }

  /** Returns false if the object exists with another definition. */
  private static boolean createUnlessDefined(Runnable create) {
    try {
      create.run();
      return true;
    } catch (TallyringException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_NAMESPACE_EXISTS
          && e.reason() != ErrorReason.ERROR_REASON_METRIC_EXISTS) {
        throw e;
      }
      return false;
    }
  }
}
