/** The {@code export} command. */
@NullMarked
package org.tallyring.cli.export;

import org.jspecify.annotations.NullMarked;
