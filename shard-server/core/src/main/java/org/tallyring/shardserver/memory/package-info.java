/** The heap budget of a process, and backpressure when it is exhausted. */
@NullMarked
package org.tallyring.shardserver.memory;

import org.jspecify.annotations.NullMarked;
