/** Decides whether a batch may be journaled. {@link Admission} lists the checks in order. */
@NullMarked
package org.tallyring.shardserver.admission;

import org.jspecify.annotations.NullMarked;
