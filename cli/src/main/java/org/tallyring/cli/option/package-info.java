/** Options that several commands share. */
@NullMarked
package org.tallyring.cli.option;

import org.jspecify.annotations.NullMarked;
