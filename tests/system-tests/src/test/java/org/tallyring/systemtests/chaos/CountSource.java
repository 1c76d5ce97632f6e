package org.tallyring.systemtests.chaos;

import java.util.List;
import java.util.Map;
import org.tallyring.client.TopK;

/** The counts that the {@link Oracle} checks. */
interface CountSource {

  /**
   * Returns one count per key.
   *
   * @throws RuntimeException if a key's count is unavailable
   */
  Map<String, Long> counts(String metric, List<String> keys, Slice slice);

  /** Returns the top {@code k} keys, highest count first. */
  List<TopK.Item> top(String metric, Slice slice, int k);
}
