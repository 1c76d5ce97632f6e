/**
 * Queues the admitted writes of a range, journals them in groups, and applies them. Start at {@link
 * RangeIntake}. Each acknowledged entry also renews the {@link ReadLease}.
 */
@NullMarked
package org.tallyring.shardserver.ownership.intake;

import org.jspecify.annotations.NullMarked;
