/** Runs the Redis that Tallyring is compared with. */
@NullMarked
package org.tallyring.benchmarks.redis;

import org.jspecify.annotations.NullMarked;
