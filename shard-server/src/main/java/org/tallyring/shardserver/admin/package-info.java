/** Admin calls that concern the whole cluster: ranges, usage, storage and the repair of time. */
@NullMarked
package org.tallyring.shardserver.admin;

import org.jspecify.annotations.NullMarked;
