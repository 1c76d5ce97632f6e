/** Computes rebalance plans from the members and the current assignment. */
@NullMarked
package org.tallyring.topology.planning;

import org.jspecify.annotations.NullMarked;
