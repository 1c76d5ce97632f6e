package org.tallyring.systemtests.chaos;

/**
 * An increment as recorded in the {@link SentJournal}.
 *
 * @param id its sequence number in the run, from 1
 * @param delta positive
 * @param timeMillis the event time
 */
record Sent(long id, String metric, String key, long delta, long timeMillis) {}
