/**
 * The read path: counts, series and source positions from the ranges of all shards. Start at {@link
 * CountsReader}.
 */
@NullMarked
package org.tallyring.shardserver.read;

import org.jspecify.annotations.NullMarked;
