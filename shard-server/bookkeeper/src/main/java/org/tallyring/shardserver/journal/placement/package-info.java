/** Spreads ledger replicas over zones, and chooses the replica to read first. */
@NullMarked
package org.tallyring.shardserver.journal.placement;

import org.jspecify.annotations.NullMarked;
