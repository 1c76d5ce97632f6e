/**
 * Decides which ranges a shard holds: opens and releases them, hands them off, and keeps standbys.
 * Start at {@link ShardRanges}. What happens within one range is in {@code term}.
 */
@NullMarked
package org.tallyring.shardserver.ownership;

import org.jspecify.annotations.NullMarked;
