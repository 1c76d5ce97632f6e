/** Measures how a cluster of separate processes scales with its keys. */
@NullMarked
package org.tallyring.benchmarks.scaling;

import org.jspecify.annotations.NullMarked;
