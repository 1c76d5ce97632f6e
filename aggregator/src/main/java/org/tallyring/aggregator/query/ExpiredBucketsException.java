package org.tallyring.aggregator.query;

import org.tallyring.topology.window.KeptBuckets;

/** A range no longer retains buckets that a scan needs, so the query must choose others. */
final class ExpiredBucketsException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final transient KeptBuckets kept;

  ExpiredBucketsException(KeptBuckets kept) {
    super(kept.toString(), null, false, false);
    this.kept = kept;
  }

  KeptBuckets kept() {
    return kept;
  }
}
