/**
 * Assembles the gRPC services of a shard and serves queries. Subpackages handle writes ({@code
 * record}), event streams ({@code event}), named snapshots ({@code snapshot}), journal audits
 * ({@code audit}), definitions ({@code namespace}) and calls to other shards ({@code peer}).
 */
@NullMarked
package org.tallyring.shardserver.grpc;

import org.jspecify.annotations.NullMarked;
