/**
 * The interface between the engine and history storage: immutable files that hold old counts and
 * event ids. The engine decides what is in a file, and the journal stores it.
 */
@NullMarked
package org.tallyring.shardserver.history;

import org.jspecify.annotations.NullMarked;
