/**
 * The gRPC endpoints of a shard, and their assembly. An endpoint checks a request, and calls the
 * package that does its work, such as {@code write}, {@code read}, {@code view} or {@code admin}.
 */
@NullMarked
package org.tallyring.shardserver.grpc;

import org.jspecify.annotations.NullMarked;
