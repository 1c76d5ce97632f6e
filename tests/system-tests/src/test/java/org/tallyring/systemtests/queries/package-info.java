/**
 * Compares generated queries with SQL. The oracle follows docs/reference/queries.md and shares no
 * code with the server: it derives times with {@code java.time} and sums raw increments in DuckDB.
 */
@NullMarked
package org.tallyring.systemtests.queries;

import org.jspecify.annotations.NullMarked;
