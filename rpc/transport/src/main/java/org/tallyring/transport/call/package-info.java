/**
 * RPC helpers shared by servers and clients: retries of incomplete responses and detection of calls
 * that were never sent.
 */
@NullMarked
package org.tallyring.transport.call;

import org.jspecify.annotations.NullMarked;
