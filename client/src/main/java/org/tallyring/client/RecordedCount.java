package org.tallyring.client;

/**
 * An acknowledged increment, and its key's all-time count right after it.
 *
 * @param count in minor units. For a {@code max}, {@code min} or {@code last} metric it is the kept
 *     value. For a duplicate event id it is the count when the duplicate arrived
 */
public record RecordedCount(RecordResult result, long count) {}
