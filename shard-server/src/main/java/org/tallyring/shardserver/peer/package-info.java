/** Calls other shards, and finds the owner of a range. */
@NullMarked
package org.tallyring.shardserver.peer;

import org.jspecify.annotations.NullMarked;
