package org.tallyring.client.recording;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.topology.name.LabelRules;

/**
 * The compact encoding of label sets: each name and each distinct value once, and value indexes per
 * set. Not thread-safe.
 */
final class LabelDictionary {

  private final List<String> names = new ArrayList<>();
  private final List<String> values = new ArrayList<>();
  private final Map<String, Integer> numbers = new HashMap<>();

  /** For each set and name, the 1-based index of the value; 0 for none. */
  private final int[] setValues;

  LabelDictionary(List<Labels> sets) {
    for (Labels set : sets) {
      for (int label = 0; label < set.size(); label++) {
        if (!names.contains(set.name(label))) {
          names.add(set.name(label));
        }
      }
    }
    setValues = new int[sets.size() * names.size()];
    for (int set = 0; set < sets.size(); set++) {
      Labels labels = sets.get(set);
      for (int label = 0; label < labels.size(); label++) {
        int name = names.indexOf(labels.name(label));
        setValues[set * names.size() + name] = numberOf(labels.value(label));
      }
    }
  }

  private int numberOf(String value) {
    Integer number = numbers.get(value);
    if (number == null) {
      values.add(value);
      number = values.size();
      numbers.put(value, number);
    }
    return number;
  }

  /**
   * Whether the names fit in a batch. Metrics with different labels can exceed the limit together.
   */
  boolean isWritable() {
    return names.size() <= LabelRules.MAX_LABELS;
  }

  void writeTo(WireFields batch) throws IOException {
    for (String name : names) {
      batch.element(RecordBatch.LABEL_NAMES_FIELD_NUMBER, name);
    }
    for (String value : values) {
      batch.element(RecordBatch.LABEL_VALUES_FIELD_NUMBER, value);
    }
    batch.uint32s(RecordBatch.LABEL_SET_VALUES_FIELD_NUMBER, setValues, setValues.length, 0);
  }
}
