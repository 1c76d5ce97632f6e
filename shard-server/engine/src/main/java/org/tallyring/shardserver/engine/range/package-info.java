/**
 * The namespaces of a range: their sizes, eviction, restores and flushes. Start at {@link
 * EngineState}.
 */
@NullMarked
package org.tallyring.shardserver.engine.range;

import org.jspecify.annotations.NullMarked;
