/** Decides what time it is, although any clock may be wrong. */
@NullMarked
package org.tallyring.shardserver.clock;

import org.jspecify.annotations.NullMarked;
