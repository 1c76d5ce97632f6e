package org.tallyring.shardserver.journal.ledger;

import org.apache.bookkeeper.client.api.WriteHandle;

/**
 * A segment that its owner writes: a ledger that holds its header at least.
 *
 * @param number its number in the journal
 * @param ledger where its entries go
 * @param quorum how they are spread
 * @param next the index of the next entry
 */
record Segment(long number, WriteHandle ledger, Quorum quorum, long next) {

  /** One that has nothing but its header. */
  Segment(long number, WriteHandle ledger, Quorum quorum) {
    this(number, ledger, quorum, 1);
  }
}
