/** Numbers label values and their combinations, and limits them. Start at {@link LabelSets}. */
@NullMarked
package org.tallyring.shardserver.engine.label;

import org.jspecify.annotations.NullMarked;
