/**
 * Runs the scans of aggregators on the ranges of this shard, and maintains the rankings that they
 * request repeatedly. Start at {@link RangeScans}.
 */
@NullMarked
package org.tallyring.shardserver.view;

import org.jspecify.annotations.NullMarked;
