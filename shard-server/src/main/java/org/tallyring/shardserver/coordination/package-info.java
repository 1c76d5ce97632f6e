/**
 * Membership, leader election and cluster metadata in ZooKeeper, with an in-memory implementation
 * for test clusters.
 */
@NullMarked
package org.tallyring.shardserver.coordination;

import org.jspecify.annotations.NullMarked;
