/** The write path: routes increments from streams, unary calls and other shards to their ranges. */
@NullMarked
package org.tallyring.shardserver.write;

import org.jspecify.annotations.NullMarked;
