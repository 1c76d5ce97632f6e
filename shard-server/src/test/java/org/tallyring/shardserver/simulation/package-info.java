/**
 * Runs production shards on one thread in virtual time, with simulated processes and networks. See
 * {@code docs/internals/simulation.md}.
 */
@NullMarked
package org.tallyring.shardserver.simulation;

import org.jspecify.annotations.NullMarked;
