package org.tallyring.systemtests.chaos;

import io.grpc.ChannelCredentials;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.ProcessCluster;

/**
 * The cluster that a {@link Workload} runs against.
 *
 * @param servers the bootstrap servers, as {@code host:port}
 * @param possibleShards the addresses of all possible shards, running or not
 * @param ranges the number of ranges
 */
record Target(
    List<String> servers,
    List<String> possibleShards,
    int ranges,
    Supplier<TallyringClient.Builder> clients,
    ChannelCredentials credentials) {

  static Target of(ProcessCluster cluster) {
    List<String> servers = new ArrayList<>(cluster.shardAddresses());
    servers.addAll(cluster.aggregatorAddresses());
    return new Target(
        servers,
        cluster.possibleShardAddresses(),
        cluster.api().topology().getRangeCount(),
        cluster.security()::client,
        cluster.security().credentials().forChannel());
  }
}
