/** Shards, and the assignment of ranges to them. */
@NullMarked
package org.tallyring.topology.assignment;

import org.jspecify.annotations.NullMarked;
