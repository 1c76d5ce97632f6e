package org.tallyring.shardserver.ownership.meter;

import static org.tallyring.shardserver.ownership.meter.ExportedNamespaces.OTHER;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.ownership.meter.Scrape.Family;
import org.tallyring.shardserver.quota.NamespaceQuota;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Exports namespace limits, their usage on this shard, and the rejections that they cause.
 * Namespaces without limits are omitted. Thread-safe.
 */
final class LimitMeters {

  private record Limited(NamespaceDefinition namespace, NamespaceQuota quota) {}

  private record LimitKey(String namespace, String limit) {}

  private static final Family REJECTED =
      new Family(
          "tallyring_limited_increments_total",
          "Increments in batches rejected by a namespace limit");

  private static final Family ABOVE_MAXIMUM =
      new Family("tallyring_quota_rejections_total", "Increments rejected by their own maximum");

  private final Map<String, Long> aboveMaximum = new ConcurrentHashMap<>();
  private final Map<LimitKey, Long> refused = new ConcurrentHashMap<>();
  private volatile ExportedNamespaces exported = ExportedNamespaces.NONE;
  private volatile List<Limited> limited = List.of();

  /** Counts a rejected batch if a limit caused the rejection. */
  void refused(String namespace, long increments, RecordStreamResponse response) {
    String limit = Errors.metadataOf(Errors.fromProto(response.getError())).get("limit");
    if (limit != null) {
      refused.merge(new LimitKey(label(namespace), limit), increments, Long::sum);
    }
  }

  void aboveMaximum(String namespace, long increments) {
    if (increments > 0) {
      aboveMaximum.merge(label(namespace), increments, Long::sum);
    }
  }

  private String label(String namespace) {
    return exported.label(namespace.isEmpty() ? Namespaces.DEFAULT : namespace);
  }

  void follow(ExportedNamespaces next, List<NamespaceDefinition> all, Quotas quotas) {
    exported = next;
    limited =
        all.stream()
            .filter(NamespaceDefinition::hasLimits)
            .map(each -> new Limited(each, quotas.of(each)))
            .toList();
    refused.keySet().removeIf(key -> !next.exports(key.namespace));
    aboveMaximum.keySet().removeIf(label -> !next.exports(label));
  }

  void addTo(Scrape scrape) {
    aboveMaximum.forEach(
        (label, count) -> scrape.add(ABOVE_MAXIMUM, scrape.labels("namespace", label), count));
    refused.forEach((key, count) ->
        scrape.add(REJECTED, scrape.labels("namespace", key.namespace, "limit", key.limit), count));
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      String name = "tallyring_namespace_" + limit.text();
      Family maximum = new Family(name, "Limit of a namespace on " + limit.unit());
      Family usage =
          new Family(
              name.replace("max_", ""),
              "Usage on this shard of a namespace that has a limit on " + limit.unit());
      for (Limited each : limited) {
        if (limit.isSet(each.namespace.getLimits())) {
          String label = exported.label(each.namespace.getName());
          Labels labels = scrape.labels("namespace", label);
          scrape.add(usage, labels, limit.useIn(each.quota.used(each.namespace)));
          if (!label.equals(OTHER)) {
            scrape.add(maximum, labels, limit.of(each.namespace.getLimits()));
          }
        }
      }
    }
  }
}
