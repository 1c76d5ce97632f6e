package org.tallyring.client;

/**
 * The failure of a fire-and-forget increment.
 *
 * @param increment the increment; a decimal delta may have been converted to minor units, and a
 *     {@code max} or {@code min} value replaced by a better one of its batch
 * @param cause the error; if {@link TallyringException#isInDoubt()}, the increment may still have
 *     counted
 */
public record RecordFailure(Increment increment, TallyringException cause) {}
