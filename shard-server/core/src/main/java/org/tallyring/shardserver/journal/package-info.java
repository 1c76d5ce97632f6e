/**
 * The interface of a range's journal: a fenced, append-only log with snapshots. Start at {@link
 * RangeJournals}. The implementations are in {@code inmemory}, and in the module {@code
 * bookkeeper}.
 */
@NullMarked
package org.tallyring.shardserver.journal;

import org.jspecify.annotations.NullMarked;
