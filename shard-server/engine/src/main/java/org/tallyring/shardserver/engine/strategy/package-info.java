/** The data structures of the counting strategies. They do not depend on ranges or buckets. */
@NullMarked
package org.tallyring.shardserver.engine.strategy;

import org.jspecify.annotations.NullMarked;
