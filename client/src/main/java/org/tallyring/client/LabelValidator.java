package org.tallyring.client;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.client.recording.Labels;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.name.NameRules;

/**
 * Validates the labels of increments, and caches valid sets so that each is checked once.
 * Thread-safe.
 */
final class LabelValidator {

  /** Bounds the cache for high-cardinality labels. A full cache is cleared. */
  private static final int MAX_CACHED = 4_096;

  private final Map<Labels, Labels> valid = new ConcurrentHashMap<>();

  /**
   * Validates the names and values, and returns the cached equal instance.
   *
   * @throws TallyringException if a name or value is invalid
   */
  Labels checked(Labels labels) {
    if (labels.isEmpty()) {
      return Labels.NONE;
    }
    Labels cached = valid.get(labels);
    if (cached != null) {
      return cached;
    }
    labels
        .toMap()
        .forEach((name, value) -> {
          Arguments.reject(ErrorReason.ERROR_REASON_BAD_LABEL, NameRules.violation("label", name));
          Arguments.reject(
              ErrorReason.ERROR_REASON_BAD_LABEL, LabelRules.violation("label " + name, value));
        });
    if (valid.size() >= MAX_CACHED) {
      valid.clear();
    }
    valid.put(labels, labels);
    return labels;
  }
}
