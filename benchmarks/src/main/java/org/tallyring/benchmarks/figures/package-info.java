/** Measures the performance figures of the README. */
@NullMarked
package org.tallyring.benchmarks.figures;

import org.jspecify.annotations.NullMarked;
