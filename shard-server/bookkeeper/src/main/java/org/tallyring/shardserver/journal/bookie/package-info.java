/** Runs a bookie, the BookKeeper server that stores journal replicas. */
@NullMarked
package org.tallyring.shardserver.journal.bookie;

import org.jspecify.annotations.NullMarked;
