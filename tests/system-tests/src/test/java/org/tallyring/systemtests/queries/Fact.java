package org.tallyring.systemtests.queries;

import java.time.Instant;
import java.util.Map;
import org.tallyring.client.Increment;

/** An increment, as the server and the oracle both receive it. */
record Fact(String metric, String key, Instant time, long delta, Map<String, String> labels) {

  Increment increment() {
    Increment.Builder increment = Increment.builder(metric, key).eventTime(time).delta(delta);
    labels.forEach(increment::label);
    return increment.build();
  }
}
