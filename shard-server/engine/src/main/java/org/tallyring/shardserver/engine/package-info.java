/**
 * The state of a range, as a deterministic fold over its journal. Start at {@link RangeEngine}.
 *
 * <p>The engine and its subpackages are pure: no clock, randomness, threads or I/O, except for
 * history files, which they reach through the interfaces of {@code history}. Each subpackage
 * depends only on those after it in this list:
 *
 * <ol>
 *   <li>{@code snapshot} serializes state, {@code query} ranks it, and {@code dryrun} predicts the
 *       effect of a batch.
 *   <li>{@code state} holds namespaces, metrics, labels and threshold rules.
 *   <li>{@code strategy} defines how a metric counts.
 *   <li>{@code counts} holds buckets, and {@code event} the event log.
 *   <li>{@code batch} decodes and validates batches.
 *   <li>{@code layer}, {@code key} and {@code deduplication} are self-contained data structures.
 * </ol>
 */
@NullMarked
package org.tallyring.shardserver.engine;

import org.jspecify.annotations.NullMarked;
