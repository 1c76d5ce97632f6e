package org.tallyring.query.scan;

import org.apache.datasketches.hll.HllSketch;

/** An immutable sketch of distinct users. */
public interface Users {

  /** The estimated number of users. */
  long users();

  /** The sketch, which the caller must not change. */
  HllSketch sketch();
}
