/**
 * Membership, leader election and cluster metadata, as interfaces and immutable views. Start at
 * {@link Coordination}. The implementations are in {@code curator} and {@code inmemory}.
 */
@NullMarked
package org.tallyring.shardserver.coordination;

import org.jspecify.annotations.NullMarked;
