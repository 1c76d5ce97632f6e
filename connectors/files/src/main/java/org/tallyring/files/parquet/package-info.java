/** Reads the columns of Parquet files as strings. */
@NullMarked
package org.tallyring.files.parquet;

import org.jspecify.annotations.NullMarked;
