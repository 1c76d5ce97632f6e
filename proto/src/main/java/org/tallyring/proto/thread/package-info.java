/** Threads that end when their owner is closed. */
@NullMarked
package org.tallyring.proto.thread;

import org.jspecify.annotations.NullMarked;
