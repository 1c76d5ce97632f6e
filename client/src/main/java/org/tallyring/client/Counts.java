package org.tallyring.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;

/**
 * The counts of keys in one window.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param byKey the counts in request order, 0 for an unknown key; keys of missing ranges are
 *     omitted
 */
public record Counts(Label label, Map<String, Long> byKey) {

  /** Copies the map, preserving its order. */
  public Counts {
    byKey = Collections.unmodifiableMap(new LinkedHashMap<>(byKey));
  }

  static Counts of(GetCountsResponse response) {
    Map<String, Long> byKey = new LinkedHashMap<>();
    for (KeyCount count : response.getCountsList()) {
      byKey.put(count.getKey().toStringUtf8(), count.getCount());
    }
    return new Counts(Label.of(response.getLabel()), byKey);
  }
}
