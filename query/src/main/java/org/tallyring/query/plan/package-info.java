/** Validates a query and resolves its time to buckets. */
@NullMarked
package org.tallyring.query.plan;

import org.jspecify.annotations.NullMarked;
