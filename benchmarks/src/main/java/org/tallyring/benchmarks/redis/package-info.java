/** Sends the loads of the other packages to Redis. */
@NullMarked
package org.tallyring.benchmarks.redis;

import org.jspecify.annotations.NullMarked;
