/** Threads that end when their owner is closed. */
@NullMarked
package org.tallyring.transport.thread;

import org.jspecify.annotations.NullMarked;
