/**
 * Selects the top keys of a range: {@link RankingHeap} from all counts, and {@link TopKCandidates}
 * as the increments arrive.
 */
@NullMarked
package org.tallyring.shardserver.engine.heap;

import org.jspecify.annotations.NullMarked;
