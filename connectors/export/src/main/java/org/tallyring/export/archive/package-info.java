/** Archives counted increments as Parquet files, and counts them again from there. */
@NullMarked
package org.tallyring.export.archive;

import org.jspecify.annotations.NullMarked;
