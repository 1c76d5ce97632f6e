package org.tallyring.shardserver.coordination.curator;

import static com.google.common.base.Preconditions.checkArgument;

import org.jspecify.annotations.Nullable;
import org.tallyring.topology.range.RangeTable;

/**
 * Settings for connecting to a cluster's ZooKeeper, and for creating the cluster if it does not
 * exist.
 *
 * @param connectString the ZooKeeper servers, as comma-separated {@code host:port}
 * @param clusterName selects one of the clusters in that ZooKeeper
 * @param sessionTimeoutMillis how long without contact until this process counts as dead; ZooKeeper
 *     servers clamp it to their own limits
 * @param rangeCount the number of ranges of a new cluster; an existing cluster keeps its own
 * @param login the ZooKeeper credentials, {@code name:password}; null to connect anonymously
 */
public record CoordinationSettings(
    String connectString,
    String clusterName,
    int sessionTimeoutMillis,
    int rangeCount,
    @Nullable String login) {

  /** Settings without ZooKeeper credentials. */
  public CoordinationSettings(
      String connectString, String clusterName, int sessionTimeoutMillis, int rangeCount) {
    this(connectString, clusterName, sessionTimeoutMillis, rangeCount, null);
  }

  public CoordinationSettings {
    checkArgument(
        !connectString.isBlank(),
        "connectString: \"" + connectString + "\" (expected: host:port,...)");
    checkArgument(
        !clusterName.isEmpty() && !clusterName.contains("/"),
        "clusterName: \"" + clusterName + "\" (expected: a name without '/')");
    checkArgument(
        sessionTimeoutMillis > 0,
        "sessionTimeoutMillis: " + sessionTimeoutMillis + " (expected: more than 0)");
    new RangeTable(rangeCount);
  }
}
