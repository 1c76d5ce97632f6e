package org.tallyring.aggregator.web;

import com.google.common.collect.ContiguousSet;
import java.util.List;

/**
 * The events of a request, after conversion.
 *
 * @param events in the native format; may be empty
 * @param indexes each event's zero-based index in the request
 * @param ignored the number of other objects in the request, which are not counted
 */
record SentEvents(EventsBody events, List<Integer> indexes, int ignored) {

  /** Wraps a body in which every object is a native event. */
  static SentEvents all(EventsBody events) {
    return new SentEvents(events, ContiguousSet.closedOpen(0, events.objects().size()).asList(), 0);
  }
}
