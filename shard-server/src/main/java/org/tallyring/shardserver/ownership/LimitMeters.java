package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Exports namespace limits, their usage on this shard, and the rejections that they cause.
 * Namespaces without limits are omitted. Thread-safe.
 */
final class LimitMeters {

  private record LimitKey(String namespace, String limit) {}

  private final MeterRegistry registry;
  private final Tags shard;
  private final Map<NamespaceLimit, MultiGauge> limits = new EnumMap<>(NamespaceLimit.class);
  private final Map<NamespaceLimit, MultiGauge> uses = new EnumMap<>(NamespaceLimit.class);
  private final Map<LimitKey, Counter> refused = new ConcurrentHashMap<>();

  LimitMeters(MeterRegistry registry, Tags shard) {
    this.registry = registry;
    this.shard = shard;
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      String name = limit.text().replace('_', '.');
      limits.put(limit, gauge(name, "Limit of a namespace on " + limit.unit()));
      uses.put(
          limit,
          gauge(
              name.substring("max.".length()),
              "Usage on this shard of a namespace that has a limit on " + limit.unit()));
    }
  }

  private MultiGauge gauge(String name, String description) {
    return MultiGauge.builder("tallyring.namespace." + name)
        .description(description)
        .tags(shard)
        .register(registry);
  }

  /** Counts a rejected batch if a limit caused the rejection. */
  void refused(String namespace, long increments, RecordStreamResponse response) {
    String limit = Errors.metadataOf(Errors.fromProto(response.getError())).get("limit");
    if (limit != null) {
      refused
          .computeIfAbsent(
              new LimitKey(namespace.isEmpty() ? Namespaces.DEFAULT : namespace, limit),
              this::counter)
          .increment(increments);
    }
  }

  private Counter counter(LimitKey key) {
    return Counter.builder("tallyring.limited.increments")
        .description("Increments in batches rejected by a namespace limit")
        .tags(shard.and("namespace", key.namespace(), "limit", key.limit()))
        .register(registry);
  }

  /** Updates the gauges, and removes the meters of deleted namespaces. */
  void show(Collection<NamespaceDefinition> namespaces, Quotas quotas) {
    Map<NamespaceDefinition, GetNamespaceUseResponse> used =
        namespaces.stream()
            .filter(NamespaceDefinition::hasLimits)
            .collect(Collectors.toMap(each -> each, each -> quotas.of(each).used(each)));
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      List<NamespaceDefinition> limited =
          used.keySet().stream().filter(each -> limit.isSet(each.getLimits())).toList();
      Objects.requireNonNull(limits.get(limit))
          .register(
              limited.stream()
                  .<Row<?>>map(
                      each ->
                          Row.of(Tags.of("namespace", each.getName()), limit.of(each.getLimits())))
                  .toList(),
              true);
      Objects.requireNonNull(uses.get(limit))
          .register(
              limited.stream()
                  .<Row<?>>map(
                      each ->
                          Row.of(
                              Tags.of("namespace", each.getName()),
                              limit.useIn(Objects.requireNonNull(used.get(each)))))
                  .toList(),
              true);
    }
    Set<String> names =
        namespaces.stream().map(NamespaceDefinition::getName).collect(Collectors.toSet());
    refused.forEach(
        (key, counter) -> {
          if (!names.contains(key.namespace())) {
            refused.remove(key);
            registry.remove(counter);
          }
        });
  }
}
