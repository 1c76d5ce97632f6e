/** Terminal output: progress bars and escaping of control characters. */
@NullMarked
package org.tallyring.console.terminal;

import org.jspecify.annotations.NullMarked;
