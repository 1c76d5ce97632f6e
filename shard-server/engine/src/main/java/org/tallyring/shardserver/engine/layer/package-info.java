/**
 * Immutable layers of counts: their file format, merging and compaction, and the deferred reads
 * that keep file access off the writer. A bucket's counts are the sum of its layers and its mutable
 * head.
 */
@NullMarked
package org.tallyring.shardserver.engine.layer;

import org.jspecify.annotations.NullMarked;
