package org.tallyring.cli.server;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A whole cluster in one process.
 *
 * @param data where everything is kept
 * @param shards how many shards
 * @param ranges into how many ranges the ring of a new cluster is cut; null for what suits the
 *     machine
 * @param port the aggregator's; shard i listens on {@code port + i}, ZooKeeper on {@code port + 20}
 * @param journalRetention for how long at least what is in a journal is kept after snapshots have
 *     made it unnecessary
 * @param sites whose pages in a browser may use it
 * @param secure whether to encrypt connections and to ask callers who they are
 * @param demo whether to make up traffic
 */
public record StandaloneOptions(
    Path data,
    int shards,
    @Nullable Integer ranges,
    int port,
    Duration journalRetention,
    Set<String> sites,
    boolean secure,
    boolean demo) {}
