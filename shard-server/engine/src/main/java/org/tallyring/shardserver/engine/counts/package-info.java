/**
 * Time buckets and the counts in them, by key slot. From the outside in: {@link MetricBuckets},
 * {@link BucketCounts}, and its {@link ExactStore} or a strategy's {@link Summary}. {@link
 * SlotCounts} has one implementation per storage layout.
 */
@NullMarked
package org.tallyring.shardserver.engine.counts;

import org.jspecify.annotations.NullMarked;
