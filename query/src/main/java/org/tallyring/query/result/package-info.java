/** Turns merged scans into the tree of rows that a query returns. */
@NullMarked
package org.tallyring.query.result;

import org.jspecify.annotations.NullMarked;
