package org.tallyring.cli.init;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;

/**
 * What a new cluster is to consist of.
 *
 * @param hosts its machines, by the names or addresses under which they reach each other
 * @param port where the aggregators listen; all other ports follow from it
 * @param zookeepers how many ZooKeeper servers; an odd number
 * @param bookies how many bookies
 * @param shards how many shards
 * @param aggregators how many aggregators
 * @param data where each process keeps its data, in a directory of its name
 * @param security the directory of certificates and callers; null for a cluster that is open to all
 */
public record ClusterSpec(
    List<String> hosts,
    int port,
    int zookeepers,
    int bookies,
    int shards,
    int aggregators,
    Path data,
    @Nullable SecurityDirectory security) {}
