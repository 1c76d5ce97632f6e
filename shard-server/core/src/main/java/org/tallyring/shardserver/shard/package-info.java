/** A shard without its transport: its membership, its health and its storage format. */
@NullMarked
package org.tallyring.shardserver.shard;

import org.jspecify.annotations.NullMarked;
