/** Detects retries: producer sessions for batches, event ids and source positions for rows. */
@NullMarked
package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.NullMarked;
