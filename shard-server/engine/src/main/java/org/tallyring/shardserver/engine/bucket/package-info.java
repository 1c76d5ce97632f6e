/** The time buckets of a metric, on the heap and in pages. Start at {@link MetricBuckets}. */
@NullMarked
package org.tallyring.shardserver.engine.bucket;

import org.jspecify.annotations.NullMarked;
