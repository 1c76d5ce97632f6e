/** The evaluation of a query on an immutable view of one range. */
@NullMarked
package org.tallyring.query.scan;

import org.jspecify.annotations.NullMarked;
