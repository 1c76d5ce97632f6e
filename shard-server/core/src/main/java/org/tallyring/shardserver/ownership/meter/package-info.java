/**
 * The Prometheus metrics of a shard's ranges, by their {@link RangeState}, and of its namespaces.
 */
@NullMarked
package org.tallyring.shardserver.ownership.meter;

import org.jspecify.annotations.NullMarked;
