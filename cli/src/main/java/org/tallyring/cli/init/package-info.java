/** The {@code init} commands, which generate the configuration and credentials of a new cluster. */
@NullMarked
package org.tallyring.cli.init;

import org.jspecify.annotations.NullMarked;
