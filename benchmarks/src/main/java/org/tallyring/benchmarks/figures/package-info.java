/** Measures the performance figures of the README, and formats them as a table and a chart. */
@NullMarked
package org.tallyring.benchmarks.figures;

import org.jspecify.annotations.NullMarked;
