package org.tallyring.systemtests.chaos;

import io.grpc.ChannelCredentials;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.ProcessCluster;

/**
 * What a load has to know of its cluster.
 *
 * @param servers who is asked where the ranges are, {@code host:port} each
 * @param possibleShards where any shard that there can be is, running or not
 * @param ranges how many there are
 */
record Target(
    List<String> servers,
    List<String> possibleShards,
    int ranges,
    Supplier<TallyringClient.Builder> clients,
    ChannelCredentials credentials) {

  static Target of(ProcessCluster cluster) {
    List<String> servers = new ArrayList<>(cluster.shardAddresses());
    servers.add(cluster.address());
    return new Target(
        servers,
        cluster.possibleShardAddresses(),
        cluster.api().topology().getRangeCount(),
        cluster.security()::client,
        cluster.security().credentials().forChannel());
  }
}
