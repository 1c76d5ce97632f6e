/**
 * Journals on BookKeeper ledgers: appends, shared ledgers, snapshots, recovery and garbage
 * collection. Start at {@link BookKeeperJournals}.
 */
@NullMarked
package org.tallyring.shardserver.journal.ledger;

import org.jspecify.annotations.NullMarked;
