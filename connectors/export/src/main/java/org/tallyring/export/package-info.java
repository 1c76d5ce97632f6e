/**
 * Exports the rankings of final windows to files and PostgreSQL, once per window and revision.
 * Start at {@link ExportRun}.
 */
@NullMarked
package org.tallyring.export;

import org.jspecify.annotations.NullMarked;
