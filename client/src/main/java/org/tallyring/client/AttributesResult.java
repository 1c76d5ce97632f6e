package org.tallyring.client;

/**
 * The outcome of {@link TallyringClient#setAttributes}.
 *
 * @param applied the number of updates that applied, including those that changed nothing
 * @param stale the number of updates that were skipped, because their keys have higher versions
 */
public record AttributesResult(long applied, long stale) {}
