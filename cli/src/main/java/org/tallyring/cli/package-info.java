/** The entry point of {@code tally}. Each subpackage holds the commands of one topic. */
@NullMarked
package org.tallyring.cli;

import org.jspecify.annotations.NullMarked;
