/** Maps key bytes to dense slots, and slots to values. All counts are stored by slot. */
@NullMarked
package org.tallyring.shardserver.engine.key;

import org.jspecify.annotations.NullMarked;
