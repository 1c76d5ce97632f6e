/** Merges the results of ranges, on shards and again on aggregators. */
@NullMarked
package org.tallyring.query.merge;

import org.jspecify.annotations.NullMarked;
