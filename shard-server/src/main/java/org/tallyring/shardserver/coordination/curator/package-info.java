/** Coordination in ZooKeeper, through Curator. Start at {@link CuratorCoordination}. */
@NullMarked
package org.tallyring.shardserver.coordination.curator;

import org.jspecify.annotations.NullMarked;
