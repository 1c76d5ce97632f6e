/**
 * The load generator: sends increments on a schedule and measures throughput, latency and errors.
 */
@NullMarked
package org.tallyring.load;

import org.jspecify.annotations.NullMarked;
