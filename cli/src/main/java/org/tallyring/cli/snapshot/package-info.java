/** The {@code snapshot} commands and the file format of exported snapshots. */
@NullMarked
package org.tallyring.cli.snapshot;

import org.jspecify.annotations.NullMarked;
