/** Decodes a batch into reusable columns and validates it. Start at {@link BatchColumns}. */
@NullMarked
package org.tallyring.shardserver.engine.batch;

import org.jspecify.annotations.NullMarked;
