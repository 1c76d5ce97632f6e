/** Rate, key and memory limits of namespaces, divided among the shards. */
@NullMarked
package org.tallyring.shardserver.quota;

import org.jspecify.annotations.NullMarked;
