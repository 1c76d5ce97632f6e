/**
 * Admission control: decides which calls a server starts, queues or rejects, and bounds the heap of
 * requests in flight.
 */
@NullMarked
package org.tallyring.overload;

import org.jspecify.annotations.NullMarked;
