/**
 * Commands that show and change the placement of ranges and journals: {@code shards}, {@code
 * ranges}, {@code drain}, {@code rebalance} and {@code bookies}.
 */
@NullMarked
package org.tallyring.cli.cluster;

import org.jspecify.annotations.NullMarked;
