/** A range's metadata record: its segments and snapshots, changed only under the owner's epoch. */
@NullMarked
package org.tallyring.shardserver.journal.record;

import org.jspecify.annotations.NullMarked;
