/**
 * Evaluates queries: resolves the time range, gets the result from collected rankings, the cache or
 * the shards, and adds response metadata.
 */
@NullMarked
package org.tallyring.aggregator.query;

import org.jspecify.annotations.NullMarked;
