/** The time of a range, as its journal determines it. */
@NullMarked
package org.tallyring.shardserver.engine.time;

import org.jspecify.annotations.NullMarked;
