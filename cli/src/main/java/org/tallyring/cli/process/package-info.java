/** The lifecycle of a long-running command: waits for a signal, then closes its parts in order. */
@NullMarked
package org.tallyring.cli.process;

import org.jspecify.annotations.NullMarked;
