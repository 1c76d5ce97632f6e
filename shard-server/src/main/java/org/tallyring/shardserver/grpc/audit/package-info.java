/** Streams journal entries, and verifies counts against a replay of the journal. */
@NullMarked
package org.tallyring.shardserver.grpc.audit;

import org.jspecify.annotations.NullMarked;
