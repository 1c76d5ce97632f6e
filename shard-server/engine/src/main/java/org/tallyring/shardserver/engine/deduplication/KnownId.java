package org.tallyring.shardserver.engine.deduplication;

/**
 * The stored entry of an event id.
 *
 * @param payload the hash of its increment
 * @param tick its acceptance time
 */
record KnownId(long payload, int tick) {}
