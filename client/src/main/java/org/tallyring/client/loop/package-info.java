/** The event loop that owns the client's state and clock, and the backoff between retries. */
@NullMarked
package org.tallyring.client.loop;

import org.jspecify.annotations.NullMarked;
