/** One gRPC channel per shard or aggregator address. */
@NullMarked
package org.tallyring.client.channel;

import org.jspecify.annotations.NullMarked;
