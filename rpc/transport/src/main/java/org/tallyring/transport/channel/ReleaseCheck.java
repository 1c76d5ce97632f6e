package org.tallyring.transport.channel;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.Topology;

/**
 * Tells whether a cluster is older than the previous release. Its servers would ignore the request
 * fields that they do not know, so clients, aggregators and the CLI do not use it.
 */
public final class ReleaseCheck {

  private static final String OLDEST_SUPPORTED = "0.10.0";
  private static final Pattern OLDER = Pattern.compile("0\\.[0-9]\\..*");

  private ReleaseCheck() {}

  /**
   * Returns the error message for a cluster that is too old, and otherwise null. One supported
   * shard suffices, because outdated shards next to it get no ranges. The oldest releases report no
   * version, as a build without a manifest does, but they also lack the cluster id.
   */
  public static @Nullable String violation(Topology topology) {
    boolean outdated =
        topology.getShardsCount() > 0
            && (topology.getClusterId().isEmpty()
                || topology.getShardsList().stream()
                    .allMatch(shard -> OLDER.matcher(shard.getVersion()).matches()));
    return outdated
        ? "the cluster runs a release before %s. Upgrade its servers, or use the client of its release"
            .formatted(OLDEST_SUPPORTED)
        : null;
  }
}
