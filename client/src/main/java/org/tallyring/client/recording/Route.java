package org.tallyring.client.recording;

/**
 * The destination of a range's batches.
 *
 * @param address the shard's address
 * @param epoch the last known epoch of its ownership
 */
record Route(String address, long epoch) {}
