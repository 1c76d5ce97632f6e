package org.tallyring.proto.namespace;

import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteMetricKeysRequest;

/**
 * Converts between the two requests that delete keys. They belong to separate methods, because a
 * server that ignored an unknown metric field would delete the keys from all metrics.
 */
public final class KeyDeletions {

  private KeyDeletions() {}

  /** Restricts a deletion to one metric. */
  public static DeleteMetricKeysRequest from(String metric, DeleteKeysRequest keys) {
    return DeleteMetricKeysRequest.newBuilder()
        .setMetric(metric)
        .setNamespace(keys.getNamespace())
        .addAllKeys(keys.getKeysList())
        .setPrefix(keys.getPrefix())
        .setDryRun(keys.getDryRun())
        .build();
  }

  /** Everything in a request but its metric. */
  public static DeleteKeysRequest keysOf(DeleteMetricKeysRequest request) {
    return DeleteKeysRequest.newBuilder()
        .setNamespace(request.getNamespace())
        .addAllKeys(request.getKeysList())
        .setPrefix(request.getPrefix())
        .setDryRun(request.getDryRun())
        .build();
  }
}
