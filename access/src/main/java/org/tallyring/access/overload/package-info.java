/**
 * Admission control: decides which calls a server starts, queues or rejects, and bounds the heap of
 * requests in flight.
 */
@NullMarked
package org.tallyring.access.overload;

import org.jspecify.annotations.NullMarked;
