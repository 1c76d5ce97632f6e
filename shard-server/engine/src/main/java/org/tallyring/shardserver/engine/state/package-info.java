/**
 * The state of a range. From the outside in: {@link EngineState}, {@link NamespaceCounts}, {@link
 * MetricCounts}. Labelled counts and threshold rules belong to a namespace.
 */
@NullMarked
package org.tallyring.shardserver.engine.state;

import org.jspecify.annotations.NullMarked;
