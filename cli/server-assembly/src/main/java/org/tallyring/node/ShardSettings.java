package org.tallyring.node;

import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.server.ShardServerSettings;

/** Configures a shard that has its own connections to ZooKeeper and the bookies. */
public record ShardSettings(
    CoordinationSettings coordination, JournalSettings journal, ShardServerSettings server) {}
