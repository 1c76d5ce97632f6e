/** Runs the scans of aggregators on the ranges of this shard. */
@NullMarked
package org.tallyring.shardserver.grpc.scan;

import org.jspecify.annotations.NullMarked;
