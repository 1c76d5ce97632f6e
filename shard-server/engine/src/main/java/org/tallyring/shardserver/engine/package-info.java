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
 *   <li>{@code apply} applies batches and deletions.
 *   <li>{@code range} holds the namespaces, and {@code state} the metrics and threshold rules of
 *       one.
 *   <li>{@code strategy} defines how a metric counts, and {@code label} numbers its label values.
 *   <li>{@code event} holds the event log.
 *   <li>{@code bucket} indexes the buckets of a metric, and {@code counts} stores one bucket.
 *   <li>{@code heap} selects the top keys, and {@code slot} reads counts by key slot.
 *   <li>{@code batch} decodes and validates batches.
 *   <li>{@code layer}, {@code deduplication}, {@code key} and {@code time} are data structures.
 * </ol>
 */
@NullMarked
package org.tallyring.shardserver.engine;

import org.jspecify.annotations.NullMarked;
