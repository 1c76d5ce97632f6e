/** The {@code threshold}, {@code webhook} and {@code events} commands. */
@NullMarked
package org.tallyring.cli.alert;

import org.jspecify.annotations.NullMarked;
