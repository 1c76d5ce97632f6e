/** Exit codes, the failures that end a command, progress bars and escaped terminal text. */
@NullMarked
package org.tallyring.cli.console;

import org.jspecify.annotations.NullMarked;
