/** The {@code bench} command, which runs the load generator. */
@NullMarked
package org.tallyring.cli.bench;

import org.jspecify.annotations.NullMarked;
