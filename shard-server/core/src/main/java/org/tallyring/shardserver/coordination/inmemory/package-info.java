/**
 * Coordination in memory with fault injection, for test clusters. It passes the same contract tests
 * as the one in ZooKeeper.
 */
@NullMarked
package org.tallyring.shardserver.coordination.inmemory;

import org.jspecify.annotations.NullMarked;
