package org.tallyring.shardserver.journal.ledger;

import org.apache.bookkeeper.client.api.WriteHandle;

/**
 * A writable journal segment: a ledger that holds at least a header.
 *
 * @param number its number in the journal
 * @param next the index of the next entry
 */
record Segment(long number, WriteHandle ledger, Quorum quorum, long next) {

  /** A segment that holds only its header. */
  Segment(long number, WriteHandle ledger, Quorum quorum) {
    this(number, ledger, quorum, 1);
  }
}
