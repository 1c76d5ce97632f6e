package org.tallyring.shardserver.engine.label;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.LabelRules;

/** Numbers the values of one label of a metric, and maps each combination to its value. */
final class LabelValues {

  /**
   * The maximum number of values in a range per day, or in total before storage format 3. It keeps
   * a high-cardinality label, such as a request id, from filling the heap.
   */
  static final int MAX_VALUES = 1_000;

  /**
   * The first values of a label, which every day accepts. They take about 2 MB per range, so a
   * label of request ids costs a cluster of 64 ranges about 130 MB once.
   */
  static final int EXEMPT_VALUES = 10_000;

  /** The number of the absent value. */
  static final int NONE = 0;

  /** The heap that a value takes in the map and the list, besides its characters. */
  private static final int ENTRY_BYTES = 96;

  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<String> values = new ArrayList<>();
  private long valueBytes;
  private int[] byCombination = new int[16];

  LabelValues() {
    numbers.put("", NONE);
    values.add(LabelRules.NONE);
  }

  /** The number of a value, or null if it is unknown. */
  @Nullable Integer numberOf(String value) {
    return numbers.get(LabelRules.isNone(value) ? "" : value);
  }

  /** The number that a value has, or would get. */
  int numberOrNext(String value) {
    Integer number = numberOf(value);
    return number == null ? values.size() : number;
  }

  /** Whether a value is known, or there is room for another. */
  boolean accepts(String value) {
    return values.size() < MAX_VALUES || numbers.containsKey(value);
  }

  /** Sets a combination's value, which is empty if absent. */
  void put(int combination, String value) {
    Integer number = numbers.get(value);
    if (number == null) {
      number = values.size();
      numbers.put(value, number);
      values.add(value);
      valueBytes += ENTRY_BYTES + value.length();
    }
    if (combination >= byCombination.length) {
      byCombination = Arrays.copyOf(byCombination, combination + combination / 2 + 1);
    }
    byCombination[combination] = number;
  }

  /** The number of a combination's value. */
  int of(int combination) {
    return byCombination[combination];
  }

  /** The approximate heap size. */
  long bytes() {
    return (long) byCombination.length * Integer.BYTES + valueBytes;
  }
}
