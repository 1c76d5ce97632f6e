/** The {@code namespace}, {@code metric} and {@code key} commands. */
@NullMarked
package org.tallyring.cli.namespace;

import org.jspecify.annotations.NullMarked;
