/** Creates, restores, exports and imports named snapshots. */
@NullMarked
package org.tallyring.shardserver.snapshot;

import org.jspecify.annotations.NullMarked;
