/**
 * One {@link Strategy} class per counting strategy, their data structures, and swaps between them.
 */
@NullMarked
package org.tallyring.shardserver.engine.strategy;

import org.jspecify.annotations.NullMarked;
