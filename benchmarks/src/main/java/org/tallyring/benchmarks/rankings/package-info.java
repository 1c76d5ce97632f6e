/** Measures counts, ranks and sliding rankings under writes, compared with Redis. */
@NullMarked
package org.tallyring.benchmarks.rankings;

import org.jspecify.annotations.NullMarked;
