/** Event loops that run tasks in order and batch their side effects, and the scheduler. */
@NullMarked
package org.tallyring.shardserver.loop;

import org.jspecify.annotations.NullMarked;
