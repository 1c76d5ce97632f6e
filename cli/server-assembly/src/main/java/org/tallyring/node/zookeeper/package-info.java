/** The embedded ZooKeeper server, alone or in an ensemble. */
@NullMarked
package org.tallyring.node.zookeeper;

import org.jspecify.annotations.NullMarked;
