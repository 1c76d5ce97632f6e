package org.tallyring.client;

/**
 * The cumulative outcomes of a client's increments.
 *
 * @param applied increments that were counted; see {@link RecordResult#APPLIED}
 * @param duplicate increments that were deduplicated; see {@link RecordResult#DUPLICATE}
 * @param failed increments that definitely did not count
 * @param inDoubt increments that ended without a definite outcome; each counts once or not at all
 */
public record RecordTotals(long applied, long duplicate, long failed, long inDoubt) {}
