/** Measures a cluster under traffic that keeps arriving. */
@NullMarked
package org.tallyring.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
