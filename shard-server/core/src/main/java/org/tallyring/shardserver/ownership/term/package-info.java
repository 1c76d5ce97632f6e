/**
 * One range on one shard, from opening its journal until it is released or lost.
 *
 * <ul>
 *   <li>A {@link RangeHandle} accepts writes and queries from any thread.
 *   <li>The handle's {@link OwnershipTerm} opens the range, tracks its state and releases it.
 *   <li>The term's {@link ServingResources} hold the engine and the journal once the range is open.
 * </ul>
 */
@NullMarked
package org.tallyring.shardserver.ownership.term;

import org.jspecify.annotations.NullMarked;
