/** Creates, restores, exports and imports named snapshots. */
@NullMarked
package org.tallyring.shardserver.grpc.snapshot;

import org.jspecify.annotations.NullMarked;
