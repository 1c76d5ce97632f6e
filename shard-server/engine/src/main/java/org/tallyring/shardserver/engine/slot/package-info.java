/** Read-only counts by key slot, and their sums. Start at {@link SlotCounts}. */
@NullMarked
package org.tallyring.shardserver.engine.slot;

import org.jspecify.annotations.NullMarked;
