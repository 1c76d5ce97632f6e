/** The threads, clocks and randomness that a shard gets from its process. */
@NullMarked
package org.tallyring.shardserver.environment;

import org.jspecify.annotations.NullMarked;
