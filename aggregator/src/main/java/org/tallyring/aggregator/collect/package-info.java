/**
 * Reads from the shards: polls the rankings of open windows, queries other intervals on demand, and
 * tracks namespace definitions.
 */
@NullMarked
package org.tallyring.aggregator.collect;

import org.jspecify.annotations.NullMarked;
