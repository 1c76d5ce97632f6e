package org.tallyring.shardserver.engine;

import java.util.Collection;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.Event;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/** Adds the scale of their metric to events that have amounts, when they are read. */
final class EventScales {

  private EventScales() {}

  static EventPage add(EventPage page, Collection<NamespaceCounts> namespaces) {
    return new EventPage(
        page.events().stream().map(event -> add(event, namespaces)).toList(),
        page.missed(),
        page.missedHits(),
        page.number(),
        page.hit(),
        page.more());
  }

  private static Event add(Event event, Collection<NamespaceCounts> namespaces) {
    if (event.hasHitRecorded() || event.hasThresholdExceeded()) {
      for (NamespaceCounts namespace : namespaces) {
        if (namespace.name().equals(event.getNamespace())) {
          int scale = Namespaces.scale(namespace.definition(), event.getMetric());
          return scale == 0 ? event : event.toBuilder().setScale(scale).build();
        }
      }
    }
    return event;
  }
}
