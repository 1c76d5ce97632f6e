package org.tallyring.cli.ingest;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.tallyring.kafka.PartitionProgress;
import org.tallyring.kafka.TopicReader;

/** Exposes a topic reader's position, lag and record counts to Prometheus. */
final class KafkaMetrics {

  private final TopicReader reader;
  private final String topic;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT) {
        /**
         * Rebuilds the gauges on each scrape, because a rebalance changes the assigned partitions.
         */
        @Override
        public String scrape() {
          List<PartitionProgress> partitions = reader.progress();
          updateGauge(position, partitions, PartitionProgress::position);
          updateGauge(lag, partitions, PartitionProgress::lag);
          return super.scrape();
        }
      };
  private final MultiGauge position;
  private final MultiGauge lag;

  KafkaMetrics(TopicReader reader, String topic) {
    this.reader = reader;
    this.topic = topic;
    position =
        MultiGauge.builder("tallyring.kafka.position")
            .description("The offset of the next record to read.")
            .register(registry);
    lag =
        MultiGauge.builder("tallyring.kafka.lag")
            .description("Consumer lag: the number of records after the position.")
            .register(registry);
    FunctionCounter.builder("tallyring.kafka.records", reader, TopicReader::counted)
        .description("Records that were counted, now or earlier.")
        .tag("topic", topic)
        .register(registry);
    FunctionCounter.builder("tallyring.kafka.records.left.out", reader, TopicReader::leftOut)
        .description("Records that were skipped because they hold no valid increment.")
        .tag("topic", topic)
        .register(registry);
    FunctionCounter.builder("tallyring.kafka.records.duplicate", reader, TopicReader::duplicates)
        .description("Records that had been counted before.")
        .tag("topic", topic)
        .register(registry);
    FunctionCounter.builder("tallyring.kafka.records.lost", reader, TopicReader::lost)
        .description("Records that Kafka deleted before they were read.")
        .tag("topic", topic)
        .register(registry);
  }

  PrometheusMeterRegistry registry() {
    return registry;
  }

  private void updateGauge(
      MultiGauge gauge,
      List<PartitionProgress> partitions,
      ToDoubleFunction<PartitionProgress> value) {
    gauge.register(
        partitions.stream()
            .map(each ->
                MultiGauge.Row.of(
                    Tags.of("topic", topic, "partition", Integer.toString(each.partition())),
                    () -> value.applyAsDouble(each)))
            .toList(),
        true);
  }
}
