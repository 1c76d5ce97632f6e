/** Tracks the topology, routes writes and other calls to the shards, and fails over. */
@NullMarked
package org.tallyring.aggregator.route;

import org.jspecify.annotations.NullMarked;
