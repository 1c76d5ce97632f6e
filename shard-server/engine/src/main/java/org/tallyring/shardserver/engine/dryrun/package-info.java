/**
 * Predicts what a batch would do to the state, so that admission can reject it before it is
 * journaled. Start at {@link DryRun}.
 */
@NullMarked
package org.tallyring.shardserver.engine.dryrun;

import org.jspecify.annotations.NullMarked;
