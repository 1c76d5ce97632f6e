/** The {@code verify} and {@code log} commands, which read journals. */
@NullMarked
package org.tallyring.cli.audit;

import org.jspecify.annotations.NullMarked;
