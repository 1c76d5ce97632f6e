package org.tallyring.systemtests.dataset;

import java.util.List;
import java.util.Map;

/**
 * The expected results for a data set, computed without any product code. Rankings are ordered by
 * descending count, then by ascending key bytes.
 */
public interface Truth {

  /** The longest valid key. The cluster must reject events with longer keys. */
  int LONGEST_KEY_BYTES = 2_048;

  /** Returns the count of every valid key, by metric. */
  Map<String, Map<String, Long>> counts();

  /** Returns the all-time top 20 by metric, each row as {@code rank<TAB>key<TAB>count}. */
  Map<String, List<String>> top20();

  /** Returns the top 10 of selected days and hours, each row as {@code rank<TAB>key<TAB>count}. */
  Map<NamedWindow, List<String>> windows();

  /** Returns the distinct users per event type, for all time and for every day and hour. */
  List<TypeUsers> users();
}
