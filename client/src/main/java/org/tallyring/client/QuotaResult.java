package org.tallyring.client;

import java.time.Instant;
import java.util.Optional;

/**
 * The decision on an increment with a {@link Quota}.
 *
 * @param allowed whether the increment counted, now or earlier under its event id. After a failure,
 *     whether the quota fails open
 * @param count the key's count in the window or span, in minor units; 0 after a failure
 * @param remaining the maximum minus the count, and at least 0; 0 after a failure
 * @param resetTime the end of the window, or when the oldest increment leaves the span; empty if
 *     the count never falls
 * @param failure why the cluster made no decision in time. An increment that was already sent may
 *     still count
 */
public record QuotaResult(
    boolean allowed,
    long count,
    long remaining,
    Optional<Instant> resetTime,
    Optional<TallyringException> failure) {}
