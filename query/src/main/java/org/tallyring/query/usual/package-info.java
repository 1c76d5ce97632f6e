/** The model of usual counts that trending, anomalies, charts and rules share. */
@NullMarked
package org.tallyring.query.usual;

import org.jspecify.annotations.NullMarked;
