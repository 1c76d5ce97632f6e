/**
 * Failure detection. {@link PeerMonitor} watches the other shards and the links to them, and {@link
 * LinkFaults} selects the shards that are unfit to own ranges.
 */
@NullMarked
package org.tallyring.shardserver.failure;

import org.jspecify.annotations.NullMarked;
