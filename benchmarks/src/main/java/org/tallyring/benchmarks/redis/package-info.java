/** Sends the same load to Redis and to Tallyring, and compares throughput and latency. */
@NullMarked
package org.tallyring.benchmarks.redis;

import org.jspecify.annotations.NullMarked;
