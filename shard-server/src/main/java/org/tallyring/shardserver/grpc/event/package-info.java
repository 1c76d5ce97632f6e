/** Streams events from ranges to watchers. */
@NullMarked
package org.tallyring.shardserver.grpc.event;

import org.jspecify.annotations.NullMarked;
