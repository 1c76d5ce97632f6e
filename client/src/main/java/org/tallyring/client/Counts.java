package org.tallyring.client;

import java.math.BigDecimal;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;

/**
 * The counts of keys in one window.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param byKey the counts in request order, 0 for an unknown key; keys without a value of a {@code
 *     max}, {@code min} or {@code last} metric are omitted
 */
public record Counts(Label label, Map<String, Long> byKey) {

  /** Copies the map, preserving its order. */
  public Counts {
    byKey = Collections.unmodifiableMap(new LinkedHashMap<>(byKey));
  }

  /** The counts as in REST: with a scale of 2, 3998 minor units are 39.98. */
  public Map<String, BigDecimal> decimalsByKey() {
    Map<String, BigDecimal> decimals = new LinkedHashMap<>();
    byKey.forEach((key, count) -> decimals.put(key, label.decimal(count)));
    return Collections.unmodifiableMap(decimals);
  }

  static Counts of(GetCountsResponse response) {
    Map<String, Long> byKey = new LinkedHashMap<>();
    for (KeyCount count : response.getCountsList()) {
      if (!count.getAbsent()) {
        byKey.put(count.getKey().toStringUtf8(), count.getCount());
      }
    }
    return new Counts(Label.of(response.getLabel()), byKey);
  }
}
