/**
 * The lifecycle of a range on a shard: recovery, admission of writes, queries, hand-off and
 * fencing. Start at {@link ShardRanges}.
 */
@NullMarked
package org.tallyring.shardserver.ownership;

import org.jspecify.annotations.NullMarked;
