/** Crash-safe writing of output files. */
@NullMarked
package org.tallyring.console.file;

import org.jspecify.annotations.NullMarked;
