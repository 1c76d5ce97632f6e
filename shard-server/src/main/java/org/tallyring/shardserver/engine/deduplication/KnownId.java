package org.tallyring.shardserver.engine.deduplication;

/**
 * What is remembered of an event id.
 *
 * @param payload the hash of its increment
 * @param tick when it was accepted
 */
record KnownId(long payload, int tick) {}
