/** Connects to BookKeeper: client configuration, TLS and bookie discovery. */
@NullMarked
package org.tallyring.shardserver.journal.transport;

import org.jspecify.annotations.NullMarked;
