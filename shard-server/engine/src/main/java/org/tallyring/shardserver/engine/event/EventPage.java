package org.tallyring.shardserver.engine.event;

import java.util.List;
import org.tallyring.proto.v1.Event;

/**
 * One page of a range's events.
 *
 * @param events in order, with the sampled hits last
 * @param missed the number of earlier events that were evicted before they were read
 * @param missedHits the same for sampled hits
 * @param number the next {@link EventQuery#afterNumber}
 * @param hit the next {@link EventQuery#afterHit}
 * @param more whether another page is already available
 */
public record EventPage(
    List<Event> events, long missed, long missedHits, long number, long hit, boolean more) {}
