/**
 * Journals in memory with fault injection, for test clusters. They pass the same contract tests as
 * the BookKeeper journals.
 */
@NullMarked
package org.tallyring.shardserver.journal.inmemory;

import org.jspecify.annotations.NullMarked;
