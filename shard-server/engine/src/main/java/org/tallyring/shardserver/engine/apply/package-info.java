/** Changes the state as journal entries demand. Start at {@link BatchApplier}. */
@NullMarked
package org.tallyring.shardserver.engine.apply;

import org.jspecify.annotations.NullMarked;
