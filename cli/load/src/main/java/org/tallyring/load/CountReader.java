package org.tallyring.load;

import java.util.List;
import java.util.Map;

/** Reads all-time counts from the system under test. */
public interface CountReader {

  /** The maximum number of keys per call. */
  int MAX_KEYS = 10_000;

  /**
   * Returns the counts of keys, with 0 for a key that was never counted.
   *
   * @param metric the metric's index, from 0
   */
  Map<String, Long> read(int metric, List<String> keys);
}
