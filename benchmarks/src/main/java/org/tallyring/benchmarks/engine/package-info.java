/** Harnesses that measure the whole engine and compare it with a hash map. */
@NullMarked
package org.tallyring.benchmarks.engine;

import org.jspecify.annotations.NullMarked;
