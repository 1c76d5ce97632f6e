package org.tallyring.cli.server;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options of a standalone cluster, which runs in one process.
 *
 * @param data the data directory
 * @param ranges the number of ranges of a new cluster; null to derive it from the number of cores
 * @param host the listen address; null for the default
 * @param port the aggregator's port; shard i listens on {@code port + i}, ZooKeeper on {@code port
 *     + 20}
 * @param journalRetention the minimum time to retain journal entries that snapshots cover
 * @param reserveBytes the free disk space that increments cannot use; 0 for automatic
 * @param sites the allowed CORS origins
 * @param maxExportedMetrics the cap on metrics with their own Prometheus series; 0 for none
 * @param secure whether to use TLS and require authentication
 * @param demo whether to generate demo traffic
 */
public record StandaloneOptions(
    Path data,
    int shards,
    @Nullable Integer ranges,
    @Nullable String host,
    int port,
    Duration journalRetention,
    long reserveBytes,
    Set<String> sites,
    int maxExportedMetrics,
    boolean secure,
    boolean demo) {}
