/**
 * The aggregator's gRPC services. Rankings are served here; other calls are forwarded to a shard.
 */
@NullMarked
package org.tallyring.aggregator.grpc;

import org.jspecify.annotations.NullMarked;
