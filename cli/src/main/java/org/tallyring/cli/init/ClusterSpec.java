package org.tallyring.cli.init;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;

/**
 * The hosts and process counts of a new cluster.
 *
 * @param hosts the names or addresses by which the hosts reach each other
 * @param zones the zones of the hosts
 * @param port the aggregators' port, from which all other ports are derived
 * @param zookeepers an odd number
 * @param data the parent of the data directories, which are named after their processes
 * @param security the directory for certificates and tokens; null for an unsecured cluster
 * @param origin null for a cluster that starts empty
 * @param shardSettings further settings of every shard
 * @param aggregatorSettings further settings of every aggregator
 */
public record ClusterSpec(
    List<String> hosts,
    HostZones zones,
    int port,
    int zookeepers,
    int bookies,
    int shards,
    int aggregators,
    Path data,
    @Nullable SecurityDirectory security,
    @Nullable StandaloneOrigin origin,
    Map<String, Object> shardSettings,
    Map<String, Object> aggregatorSettings) {}
