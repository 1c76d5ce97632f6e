/**
 * The client library: records increments exactly once and reads counts and rankings.
 *
 * <p>A {@linkplain org.tallyring.client.TallyringClient client} records for one namespace. It needs
 * the addresses of a few servers; it discovers the others. Create one and reuse it:
 *
 * <pre>{@code
 * try (TallyringClient client =
 *     TallyringClient.builder()
 *         .servers("127.0.0.1:7070")
 *         .namespace("shop")
 *         .onFailure(failure -> log.warn("not recorded: {}", failure))
 *         .build()) {
 *
 *   // Fire and forget: a failure goes to onFailure, and is never dropped silently.
 *   client.record("clicks", "product-42");
 *
 *   // With a future, a delta, an event time and an event id. The id deduplicates it, so it
 *   // counts once even if another process records it too.
 *   CompletableFuture<RecordResult> purchase =
 *       client.recordAsync(
 *           Increment.builder("purchases", "product-42")
 *               .delta(3)
 *               .eventTime(Instant.parse("2026-01-31T12:00:00Z"))
 *               .eventId(UUID.fromString("0f8fad5b-d9cb-469f-a165-70867728950e"))
 *               .build());
 *   purchase.join();
 *
 *   // After a flush, every increment is durable and counted, or has failed. Rankings follow
 *   // about 250 ms later.
 *   client.flush();
 *   long clicks = client.count("clicks", "product-42");
 *   TopK top = client.topK("clicks", WindowSelection.current(WindowLevel.HOUR), 10);
 * }
 * }</pre>
 *
 * <h2>Guarantees</h2>
 *
 * <ul>
 *   <li>An increment whose future completes, or that is flushed without a failure, is durable and
 *       counts exactly once, across retries, failovers and hand-offs.
 *   <li>Increments of a key with one event id count once within the namespace's horizon, even if
 *       different clients record them.
 *   <li>The increments of a key and metric that one thread records are applied in that order.
 *   <li>A failure is definite (nothing was recorded), unless {@link
 *       org.tallyring.client.TallyringException#isInDoubt()} is true.
 *   <li>Recording sends in the background. Memory is bounded: while {@code maxBytesInFlight} are
 *       unacknowledged, recording blocks for at most {@code maxBlock} (backpressure).
 * </ul>
 *
 * <h2>Packages</h2>
 *
 * <ul>
 *   <li>{@link org.tallyring.client}: the public API.
 *   <li>{@link org.tallyring.client.recording}: batches, sessions and retry.
 *   <li>{@link org.tallyring.client.topology}: range ownership; the aggregator uses it as well.
 *   <li>{@link org.tallyring.client.channel}: connections; the aggregator uses it as well.
 *   <li>{@link org.tallyring.client.loop}: the event loop and its clock.
 * </ul>
 */
@NullMarked
package org.tallyring.client;

import org.jspecify.annotations.NullMarked;
