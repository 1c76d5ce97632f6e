/**
 * Commands that run a server: {@code standalone}, {@code zookeeper}, {@code bookie}, {@code
 * shard-server} and {@code aggregator}.
 */
@NullMarked
package org.tallyring.cli.server;

import org.jspecify.annotations.NullMarked;
