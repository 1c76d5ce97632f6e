/**
 * Reads in rounds: concurrent counts and ranks share one call, from a client to a server and from a
 * server to its peers.
 */
@NullMarked
package org.tallyring.transport.round;

import org.jspecify.annotations.NullMarked;
