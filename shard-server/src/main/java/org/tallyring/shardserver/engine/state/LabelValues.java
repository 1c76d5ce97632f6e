package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.LabelRules;

/**
 * The values of one label of a metric, numbered, and for each combination of values of all labels
 * which of them it has.
 */
final class LabelValues {

  /**
   * How many values a range tells apart per day, or for ever before storage format 3. A client that
   * sends what is no label, such as a number of a request, must not fill the memory.
   */
  static final int MAX_VALUES = 1_000;

  /** The number of no value. */
  static final int NONE = 0;

  /** The heap that a value takes in the map and the list, besides its characters. */
  private static final int ENTRY_BYTES = 96;

  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<String> texts = new ArrayList<>();
  private long valueBytes;
  private int[] ofCombinations = new int[16];

  /** No value but none. */
  LabelValues() {
    numbers.put("", NONE);
    texts.add(LabelRules.NONE);
  }

  /** How many there are; their numbers are below. */
  int size() {
    return texts.size();
  }

  /** The number of a value; null if nothing was counted with it. */
  @Nullable Integer numberOf(String value) {
    return numbers.get(LabelRules.isNone(value) ? "" : value);
  }

  /** Whether a value is known, or another one can be. */
  boolean takes(String value) {
    return texts.size() < MAX_VALUES || numbers.containsKey(value);
  }

  /** Says which value a combination has, which is empty for none. */
  void put(int combination, String value) {
    Integer number = numbers.get(value);
    if (number == null) {
      number = texts.size();
      numbers.put(value, number);
      texts.add(value);
      valueBytes += ENTRY_BYTES + value.length();
    }
    if (combination >= ofCombinations.length) {
      ofCombinations = Arrays.copyOf(ofCombinations, combination + combination / 2 + 1);
    }
    ofCombinations[combination] = number;
  }

  /** The number of a combination's value. */
  int of(int combination) {
    return ofCombinations[combination];
  }

  /** What the numbers take, about. */
  long bytes() {
    return (long) ofCombinations.length * Integer.BYTES + valueBytes;
  }
}
