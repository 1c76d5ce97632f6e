/** Assembles, starts and stops a shard server, and reports its health. */
@NullMarked
package org.tallyring.shardserver.server;

import org.jspecify.annotations.NullMarked;
