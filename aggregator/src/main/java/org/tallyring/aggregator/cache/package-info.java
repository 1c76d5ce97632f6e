/** Caches query results under keys that change whenever the result can. */
@NullMarked
package org.tallyring.aggregator.cache;

import org.jspecify.annotations.NullMarked;
