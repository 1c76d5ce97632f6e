/** Formats results as tables, TSV or JSON. */
@NullMarked
package org.tallyring.cli.output;

import org.jspecify.annotations.NullMarked;
