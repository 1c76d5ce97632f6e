/** Merges per-range results into one result. Pure: no clock, randomness, threads or I/O. */
@NullMarked
package org.tallyring.aggregator.merge;

import org.jspecify.annotations.NullMarked;
