/** End-to-end tests of the packaged program, with real processes, files and faults. */
@NullMarked
package org.tallyring.systemtests;

import org.jspecify.annotations.NullMarked;
