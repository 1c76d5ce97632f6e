/**
 * Writes, reads and compares snapshots, and redistributes a namespace's snapshot over other ranges.
 */
@NullMarked
package org.tallyring.shardserver.engine.snapshot;

import org.jspecify.annotations.NullMarked;
