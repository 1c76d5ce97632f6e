/** Starts, monitors and stops the processes of a test. */
@NullMarked
package org.tallyring.systemtests.process;

import org.jspecify.annotations.NullMarked;
