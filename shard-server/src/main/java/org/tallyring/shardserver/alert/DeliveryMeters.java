package org.tallyring.shardserver.alert;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.AtomicLong;

/** Metrics for a shard's webhook deliveries. */
final class DeliveryMeters {

  private final Counter delivered;
  private final Counter failed;
  private final Counter abandoned;
  private final AtomicLong backlog = new AtomicLong();

  DeliveryMeters(MeterRegistry registry, String shardId) {
    delivered = counter(registry, shardId, "delivered");
    failed = counter(registry, shardId, "failed");
    abandoned = counter(registry, shardId, "given_up");
    Gauge.builder("tallyring.webhook.backlog", backlog, AtomicLong::get)
        .description("Webhook messages awaiting delivery")
        .tags("shard", shardId)
        .register(registry);
  }

  private static Counter counter(MeterRegistry registry, String shardId, String outcome) {
    return Counter.builder("tallyring.webhook.messages")
        .description("Webhook delivery outcomes; a failed message is retried until it expires")
        .tags("shard", shardId, "outcome", outcome)
        .register(registry);
  }

  void backlog(long messages) {
    backlog.set(messages);
  }

  void delivered() {
    delivered.increment();
  }

  void failed() {
    failed.increment();
  }

  void abandoned(long messages) {
    abandoned.increment((double) messages);
  }
}
