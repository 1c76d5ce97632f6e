/** Diagnoses the cluster for {@code tally status}. Only {@code StatusReports} does I/O. */
@NullMarked
package org.tallyring.shardserver.status;

import org.jspecify.annotations.NullMarked;
