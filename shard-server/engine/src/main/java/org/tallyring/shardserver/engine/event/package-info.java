/** The bounded log of a range's events, and a sample of its increments for watchers. */
@NullMarked
package org.tallyring.shardserver.engine.event;

import org.jspecify.annotations.NullMarked;
