/** Streams events from ranges to watchers. */
@NullMarked
package org.tallyring.shardserver.event;

import org.jspecify.annotations.NullMarked;
