/** Failures that end a command, and their exit codes. */
@NullMarked
package org.tallyring.console.failure;

import org.jspecify.annotations.NullMarked;
