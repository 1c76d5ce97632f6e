/** Starts and stops the server processes that a benchmark loads. */
@NullMarked
package org.tallyring.load.process;

import org.jspecify.annotations.NullMarked;
