/** Measures how long faults interrupt writes and reads. */
@NullMarked
package org.tallyring.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
