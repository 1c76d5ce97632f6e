/** Calls that change what was counted: deleting keys, and changing definitions in every range. */
@NullMarked
package org.tallyring.shardserver.correction;

import org.jspecify.annotations.NullMarked;
