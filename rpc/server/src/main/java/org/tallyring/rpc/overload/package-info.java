/**
 * Admission control: decides which calls a server starts, queues or rejects, and bounds the heap of
 * requests in flight.
 */
@NullMarked
package org.tallyring.rpc.overload;

import org.jspecify.annotations.NullMarked;
