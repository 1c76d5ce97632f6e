package org.tallyring.shardserver.ownership.meter;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Selects the namespaces that have their own series: the oldest whose metrics fit the cap. That
 * depends on neither traffic nor restarts, so all shards select the same ones.
 *
 * @param capped whether some did not fit. Then no newer one does, even if it is not known yet
 */
record ExportedNamespaces(Map<String, NamespaceDefinition> selected, boolean capped) {

  /** The label value of the sums over all other namespaces. It is not a valid name. */
  static final String OTHER = "(other)";

  static final ExportedNamespaces NONE = new ExportedNamespaces(Map.of(), false);

  /** Selects all namespaces if {@code maxMetrics} is 0. */
  static ExportedNamespaces of(List<NamespaceDefinition> oldestFirst, int maxMetrics) {
    Map<String, NamespaceDefinition> selected = new HashMap<>();
    int metrics = 0;
    for (NamespaceDefinition namespace : oldestFirst) {
      metrics += Math.max(1, namespace.getMetricsCount());
      if (maxMetrics == 0 || metrics <= maxMetrics) {
        selected.put(namespace.getName(), namespace);
      }
    }
    return new ExportedNamespaces(selected, selected.size() < oldestFirst.size());
  }

  /** The value of the label {@code namespace}. */
  String label(String namespace) {
    return capped && !selected.containsKey(namespace) ? OTHER : namespace;
  }

  boolean exports(String label) {
    return label.equals(OTHER) || selected.containsKey(label);
  }
}
