/** Calls other shards, and finds the owner of a range. */
@NullMarked
package org.tallyring.shardserver.grpc.peer;

import org.jspecify.annotations.NullMarked;
