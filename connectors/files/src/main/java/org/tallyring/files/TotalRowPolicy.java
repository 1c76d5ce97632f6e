package org.tallyring.files;

/** The values of {@code --total-rows}, which decide without the sums. */
public enum TotalRowPolicy {
  /** Skips the rows that are named like a total. */
  SKIP,
  /** Counts them. */
  COUNT
}
