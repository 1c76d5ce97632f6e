/**
 * The state of one namespace in a range. From the outside in: {@link NamespaceCounts}, {@link
 * MetricCounts}. Labelled counts and threshold rules belong to a namespace.
 */
@NullMarked
package org.tallyring.shardserver.engine.state;

import org.jspecify.annotations.NullMarked;
