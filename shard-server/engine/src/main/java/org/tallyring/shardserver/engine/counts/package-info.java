/**
 * The counts of one time bucket, by key slot. A {@link BucketCounts} has an {@link ExactStore} or a
 * strategy's {@link Summary}, with one class per storage layout.
 */
@NullMarked
package org.tallyring.shardserver.engine.counts;

import org.jspecify.annotations.NullMarked;
