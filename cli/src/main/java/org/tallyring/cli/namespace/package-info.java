/** The {@code namespace} and {@code metric} commands. */
@NullMarked
package org.tallyring.cli.namespace;

import org.jspecify.annotations.NullMarked;
