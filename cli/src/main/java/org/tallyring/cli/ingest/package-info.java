/** Commands that write increments: {@code record}, {@code replay} and {@code kafka}. */
@NullMarked
package org.tallyring.cli.ingest;

import org.jspecify.annotations.NullMarked;
